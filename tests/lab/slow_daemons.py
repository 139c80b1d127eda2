"""Daemons that are starved of CPU for a while."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from colonnade.components.shared.daemon_faults import Daemon, slowed
from tests.lab.machines import on
from tests.lab.sites import LabSite


@contextmanager
def slow(site: LabSite, server: str, component: str) -> Iterator[None]:
    """The component's unit has its name."""
    fault = slowed(Daemon(component, f"{component}.service", server))
    on(site, server, fault.inject)
    try:
        yield
    finally:
        on(site, server, fault.undo)
