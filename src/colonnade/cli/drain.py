"""`colonnade drain` and `undrain`: a server gets no new work until it is undrained."""

from __future__ import annotations

import asyncio
from typing import Annotated

import typer

from colonnade.apply.drain.execute import undrain_servers, wait_until_idle
from colonnade.apply.drain.out_of_service import OutOfService, wait_until_closed
from colonnade.apply.drain.plan import drains_of
from colonnade.apply.drain.preconditions import require_tier_survives
from colonnade.apply.drain.status import read_drained
from colonnade.apply.lock import site_lock
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption
from colonnade.cli.common.session import Session, log, open_session
from colonnade.cli.common.site_state import SiteState, read_site_state
from colonnade.components import discover
from colonnade.errors import Exit, UserError
from colonnade.model.drain import Drain
from colonnade.model.progress import Progress, server_lines
from colonnade.model.site import Role, Server
from colonnade.observe.dns_records import records_of
from colonnade.observe.run_probes import run_probes
from colonnade.spec.checks.problems import nearest

NameArgument = Annotated[str, typer.Argument(help="The server's name in the spec.", show_default=False)]
WithinOption = Annotated[int, typer.Option("--within", min=0, help="seconds to wait for requests in flight")]


def drain(
    name: NameArgument,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    within: WithinOption = 60,
) -> None:
    """Take a server out of rotation. It gets no new requests, in-flight requests finish, and its primaries move."""
    session = open_session(file, environment)
    asyncio.run(_drain(session, _server(session, name), within))


def undrain(name: NameArgument, file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None) -> None:
    """Put a server back into rotation."""
    session = open_session(file, environment)
    asyncio.run(_undrain(session, _server(session, name)))


def _server(session: Session, name: str) -> Server:
    if name not in session.site.by_name:
        raise UserError(name, "there is no such server", nearest(name, session.site.by_name), exit_code=Exit.USAGE)
    return session.site.by_name[name]


async def _drain(session: Session, server: Server, within: int) -> None:
    async with read_site_state(session) as state, site_lock(session.site, session.vault, state.fleet, "drain"):
        drains = _drains(state, server)
        layout = state.design.layout
        readings = await run_probes(layout, state.fleet)
        out = await read_drained(layout, state.fleet)
        require_tier_survives(session.site, readings, out, server, {drain.component for drain in drains})
        # A primary moves; nothing else needs to be free to stop.
        primaries = [name for name, component in discover().items() if component.primary and component.on(server)]
        apps = layout.site.apps if server.has(Role.APP) else ()
        report = server_lines(log)
        await OutOfService(layout, server, primaries, drains, apps, Progress(report, report)).stop_new_work(
            state.fleet, None
        )
        if not await wait_until_idle(state.fleet, drains, within):
            log(f"{server.name}: something is still in flight after {within} s")
        _log_unreachable(state, drains)
    for record in records_of(session.site, server):
        log(f"remove the DNS record {record}: {server.name} keeps serving clients that use it")
    print(f"{server.name} is drained, until: colonnade undrain {server.name}")


def _log_unreachable(state: SiteState, drains: tuple[Drain, ...]) -> None:
    away = sorted({drain.run_on for drain in drains} - state.fleet.remotes.keys())
    if away:
        log(f"{' and '.join(away)} cannot be reached and was not updated: drain again when it is reachable")


async def _undrain(session: Session, server: Server) -> None:
    async with read_site_state(session) as state, site_lock(session.site, session.vault, state.fleet, "undrain"):
        await _wait_for_end_of_drain(state, server)
        await undrain_servers(state.fleet, _drains(state, server))
    print(f"{server.name} is in rotation")


async def _wait_for_end_of_drain(state: SiteState, server: Server) -> None:
    """Until then it would also close the connections of new requests."""
    if server.name in state.fleet.remotes and not await wait_until_closed(state.fleet, server, 0):
        within = max((app.drain for app in state.design.layout.site.apps), default=0)
        log(f"{server.name}: waiting up to {within} s until the drain has closed its last connections")
        await wait_until_closed(state.fleet, server, within)


def _drains(state: SiteState, server: Server) -> tuple[Drain, ...]:
    drains = drains_of(state.design.layout, server)
    if not drains:
        roles = ", ".join(sorted(server.roles))
        raise UserError(server.name, f"nothing sends it work that could go elsewhere ({roles})", "stop it as it is")
    return drains
