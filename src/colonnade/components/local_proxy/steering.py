"""Passes the local proxy's verdict on the primary to the firewall, for the direct path. The proxy itself may not."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.local_proxy.paths import ROOT, STEER_SOCKET
from colonnade.components.pgbouncer.api import ENDPOINTS_USER
from colonnade.components.shared.postgres.direct import PRIMARY_RULES, apps_on_tls
from colonnade.components.shared.programs import shell_programs
from colonnade.components.shared.rendering import render
from colonnade.model.layout import Layout
from colonnade.model.resources import File, Resource, Unit
from colonnade.model.site import Role

SOCKET = "/etc/systemd/system/colonnade-steer.socket"
SERVICE = "/etc/systemd/system/colonnade-steer@.service"


def resources(layout: Layout) -> Iterable[Resource]:
    """Yields the program `steer` of an app server, and the socket that starts it for each verdict."""
    if not (apps := apps_on_tls(layout.site)):
        return
    members = " ".join(f"{server.name}={server.address}" for server in layout.with_role(Role.DB))
    accounts = " ".join(f"app-{app.name}" for app in apps)
    yield from shell_programs("local_proxy", ROOT, "steer", MEMBERS=members, ACCOUNTS=accounts, RULES=PRIMARY_RULES)
    folder = PRIMARY_RULES.removeprefix("/run/")
    yield File(SERVICE, render("local_proxy", SERVICE, program=f"{ROOT}/steer", folder=folder))
    yield File(SOCKET, render("local_proxy", SOCKET, address=STEER_SOCKET, client=ENDPOINTS_USER))
    yield Unit("colonnade-steer.socket", restart_on=(SOCKET,), interrupts=False)
