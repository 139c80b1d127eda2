"""The program by which an app server or a web server learns that it is behind, and what `status` says of that."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial
from typing import TYPE_CHECKING

from colonnade.components.local_proxy.paths import NAME, SOCKET
from colonnade.components.pgbouncer.api import ENDPOINTS_USER
from colonnade.components.shared.programs import python_daemon
from colonnade.components.shared.rendering import render
from colonnade.model.layout import Layout, Listener
from colonnade.model.probe import NO_FACTS, Output, Probe, ProbeFacts, Result, Status
from colonnade.model.resources import File, Resource
from colonnade.model.site import Role, Server
from colonnade.onhost.steps.held import FOLDER, missed_note

if TYPE_CHECKING:
    from colonnade.onhost.programs.app.watch_record import Settings

PROGRAM = "/etc/colonnade/watch-record"
UNIT = "/etc/systemd/system/colonnade-live-record-watch.service"
NONE_MISSED = "none missed"


def _others(layout: Layout, server: Server) -> list[Listener]:
    """Returns the ports on which the other app servers say what they run."""
    return [listener for listener in layout.listeners_of("endpoints", "readiness") if listener.server != server.name]


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields the daemon that notices missed changes of an app. A site's only app server needs none."""
    if not (others := _others(layout, server)):
        return
    settings: Settings = {
        "apps": [app.name for app in layout.site.apps],
        "others": {other.server: layout.site.by_name[other.server].address for other in others},
        "port": others[0].port,
        "admin_socket": SOCKET if server.has(Role.APP) else "",
    }
    unit = render(
        "local_proxy", UNIT, program=PROGRAM, proxy=NAME, group=ENDPOINTS_USER, folder=FOLDER.removeprefix("/run/")
    )
    yield from python_daemon(PROGRAM, "app.watch_record", settings, File(UNIT, unit))


def probes(layout: Layout, server: Server) -> Iterable[Probe]:
    """Yields a probe for each app that reports changes which this server has missed."""
    component = "app" if server.has(Role.APP) else "endpoints"
    for app in layout.site.apps if _others(layout, server) else ():
        command = f"cat {missed_note(app.name)} 2>/dev/null || echo {NONE_MISSED}"
        yield Probe(component, f"changes of {app.spec_name}", command, partial(read_missed, app.name))


def read_missed(app: str, output: Output) -> Result:
    """Returns the probe's result: degraded if the server has missed changes of the app."""
    note = output.text.strip()
    if output.code or not note:
        return Status.UNKNOWN, "they cannot be read", NO_FACTS
    if note != NONE_MISSED:
        return Status.DEGRADED, f"{note}: colonnade apply", ProbeFacts(app=app, details={"behind": note})
    return Status.OK, NONE_MISSED, NO_FACTS
