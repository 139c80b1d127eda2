"""What does not run on every app server, and so survives other losses than the apps' workers."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from colonnade.model.site import Server, Site


@dataclass(frozen=True, slots=True)
class Placement:
    """An app with a disk, or a process or job with `servers` or `once`."""

    name: str
    """`web.tasks`, or `search.disk`."""
    kind: Literal["disk", "process", "job"]
    servers: tuple[Server, ...]
    units: str
    """How the names of its units begin."""


def placements(site: Site) -> Iterator[Placement]:
    for app in site.apps:
        name, unit = app.spec_name, f"colonnade-{app.name}"
        if app.disk:
            yield Placement(f"{name}.disk", "disk", site.servers_of(app), f"{unit}@")
        for process in app.processes:
            if process.servers or process.once:
                servers = site.servers_of(app, process)
                yield Placement(f"{name}.{process.name}", "process", servers, f"{unit}-{process.name}@")
        for job in app.jobs:
            if job.servers:
                yield Placement(f"{name}.{job.name}", "job", site.servers_of(app, job), f"{unit}-{job.name}.")


def disk_warnings(site: Site) -> list[str]:
    return [
        f"the disk of {app.spec_name} is neither replicated nor backed up: it is on {app.servers[0]} alone"
        for app in site.apps
        if app.disk
    ]
