"""A file tells keepalived whether this load balancer may hold virtual addresses. It must start no program itself."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.haproxy.api import ALIVE_PORT
from colonnade.components.shared.programs import python_daemon
from colonnade.components.shared.rendering import render
from colonnade.model import recovery
from colonnade.model.resources import File, Resource
from colonnade.onhost.programs.keepalived.watch_haproxy import Settings

PROGRAM = "/etc/keepalived/watch-haproxy"
CHECK = "/etc/keepalived/haproxy-alive"
UNIT = "/etc/systemd/system/colonnade-haproxy-watch.service"
LOST = "/run/colonnade-haproxy-lost"
"""1 while it may hold none."""


def resources(drained: str, answer_seconds: float, neighbours: list[str], *, has_peers: bool) -> Iterable[Resource]:
    """Yields the file that turns the check off and, with several load balancers, the daemon that watches HAProxy."""
    settings: Settings = {
        "alive_port": ALIVE_PORT,
        "answer_seconds": answer_seconds,
        "neighbours": neighbours,
        "drained_file": drained,
        "lost_servers_file": recovery.LOST,
        "lost_file": LOST,
        "check_script": CHECK,
    }
    yield File(CHECK, render("keepalived", CHECK), mode=0o755)
    if has_peers:
        unit = File(UNIT, render("keepalived", UNIT, program=PROGRAM, lost=LOST))
        yield from python_daemon(PROGRAM, "keepalived.watch_haproxy", settings, unit, rereads_settings=True)
