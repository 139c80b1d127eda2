"""The disks of apps: each is a file system in a file on one server, so it cannot outgrow its size.

docs/design/placement.md
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from functools import partial

from colonnade.components.app.api import account, worker_probes
from colonnade.components.shared.programs import python_program
from colonnade.components.shared.rendering import render
from colonnade.model.app import App, Disk
from colonnade.model.app_disks import DISKS, disk_folder, disk_unit, lock_unit
from colonnade.model.component import Component
from colonnade.model.layout import Layout
from colonnade.model.probe import NO_FACTS, Output, Probe, ProbeFacts, Result, Status
from colonnade.model.resources import Directory, File, Package, Resource, Unit
from colonnade.model.site import Role, Server
from colonnade.onhost.lib.sizes import format_size

NAME = "disks"
ROOT = "/etc/colonnade/disks"
MOUNT, RESERVE = f"{ROOT}/mount", f"{ROOT}/reserve"
UNITS = "/etc/systemd/system"


def disks_on(layout: Layout, server: Server) -> list[tuple[App, Disk]]:
    """Returns each app that has a disk on this server, with the disk."""
    return [(app, app.disk) for app in layout.site.apps if app.disk and server.name in app.servers]


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields the folders, programs and units that create and mount each app's disk."""
    for app, disk in disks_on(layout, server):
        folder, unit = disk_folder(app), disk_unit(app.name)
        context = {"app": app, "folder": folder, "unit": unit}
        yield Package("e2fsprogs")
        yield from (Directory(path) for path in (ROOT, DISKS, folder, f"{folder}/mount"))
        yield from python_program(MOUNT, "disks.mount")
        # Early, because it prepares another file.
        yield from (replace(file, early=True) for file in python_program(RESERVE, "disks.reserve"))
        yield File(
            f"{UNITS}/{unit}",
            render(NAME, f"{UNITS}/colonnade-disk.service", program=MOUNT, account=account(app.name), **context),
            prepare=f"{RESERVE} {folder}/image {disk.size}",
        )
        yield File(f"{UNITS}/{lock_unit(app, '')}", render(NAME, f"{UNITS}/colonnade-disk-lock@.service", **context))
        yield Unit(unit, restart_on=(f"{UNITS}/{unit}",), effect=f"{app.name} is down until it has restarted")


def read_disk(app: str, output: Output) -> Result:
    """Returns the probe's result for an app's disk: its used and free space, or down if it is not mounted."""
    if output.code:
        return Status.DOWN, f"not mounted: {app} cannot start", NO_FACTS
    used, free = (int(number) for number in output.text.split()[-2:])
    return Status.OK, f"{format_size(used)} used, {format_size(free)} free", ProbeFacts(disk_of=app)


def probes(layout: Layout, server: Server) -> Iterable[Probe]:
    """Yields also the probe of the app's worker. As one of the component `app` it would count against that tier."""
    for app, _ in disks_on(layout, server):
        mount = f"{disk_folder(app)}/mount"
        ask = f"mountpoint -q {mount} && df -B1 --output=used,avail {mount}"
        yield Probe(NAME, disk_unit(app.name), ask, partial(read_disk, app.spec_name))
        yield from (replace(probe, component=NAME) for probe in worker_probes(layout, server, app))


COMPONENT = Component(name=NAME, roles=frozenset({Role.APP}), resources=resources, probes=probes, rests_on_standby=True)
