"""Which database server a command runs on."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from time import monotonic

from colonnade.cli.common.session import Session, log
from colonnade.components.patroni.probes import role_of
from colonnade.errors import Exit, UserError
from colonnade.model.site import Role, Site
from colonnade.observe.run_probes import run_probes
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.spec.checks.problems import nearest

FAILOVER = 30
"""Seconds that a command waits for a primary."""


async def find_primary(session: Session, fleet: Fleet) -> Remote:
    return await _find(session, fleet, ("primary",))


async def find_replica(session: Session, fleet: Fleet) -> Remote:
    """The last one of the spec, since the first ones keep the backups; the primary where there is no other."""
    return await _find(session, fleet, ("streaming", "primary"))


async def _find(session: Session, fleet: Fleet, roles: tuple[str, ...]) -> Remote:
    names = [server.name for server in session.site.with_role(Role.DB) if server.name in fleet.remotes]
    started = monotonic()
    remote = await _with_role(session, fleet, names, roles)
    if names and not remote:
        log(f"waits up to {FAILOVER} s for a new primary: a failover may be under way")
    while names and not remote and monotonic() - started < FAILOVER:
        await asyncio.sleep(1)
        remote = await _with_role(session, fleet, names, roles)
    if remote:
        return remote
    for error in fleet.failures.values():
        log(f"error: {error}")
    code = Exit.FAILED if names else Exit.UNREACHABLE
    raise UserError(session.site.name, f"no database server is {roles[0]}", "colonnade status", exit_code=code)


async def _with_role(session: Session, fleet: Fleet, names: list[str], roles: tuple[str, ...]) -> Remote | None:
    """The last server with the first role that any has."""
    readings = await run_probes(session.layout(), fleet, names)
    by_role = {role_of(readings[name]): fleet.remotes[name] for name in names}
    return next((by_role[role] for role in roles if role in by_role), None)


def require_servers(site: Site, names: Iterable[str]) -> None:
    """Those of --lost."""
    for name in names:
        if name not in site.by_name:
            raise UserError(
                f"--lost {name}", "there is no such server", nearest(name, site.by_name), exit_code=Exit.USAGE
            )
