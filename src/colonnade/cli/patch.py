"""`colonnade patch`: installs updates on all servers while the site serves."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial
from typing import Annotated

import typer

from colonnade.apply.patch.alerts import critical_alerts
from colonnade.apply.patch.connections import Connections
from colonnade.apply.patch.health import Health
from colonnade.apply.patch.order import selected_servers
from colonnade.apply.patch.plan import plan_turns
from colonnade.apply.patch.preconditions import require_healthy_site, require_upgradable
from colonnade.apply.patch.read import read_updates
from colonnade.apply.patch.report import STOPPED, SUCCEEDED, send_report
from colonnade.apply.patch.run import PatchOutcome, PatchRun
from colonnade.apply.patch.server_updates import ServerUpdates
from colonnade.apply.run_metrics import recorded_run
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import Session, log, open_session, print_json
from colonnade.cli.output.patch import as_document, as_text, stop_message, summary
from colonnade.cli.status import read_site_status
from colonnade.errors import UserError
from colonnade.model.design import Design
from colonnade.model.site import Role, Server
from colonnade.observe.status import SiteStatus
from colonnade.remote.connection import LOST
from colonnade.remote.fleet import Fleet, open_fleet

# Long enough for the alerts that count errors of visitors.
WATCH_SECONDS = 300

DryRunOption = Annotated[bool, typer.Option("--dry-run", help="only show what would happen")]
RoleOption = Annotated[Role | None, typer.Option("--role", help="only servers with this role")]
OnOption = Annotated[list[str] | None, typer.Option("--on", metavar="SERVER", help="only this server; repeatable")]
ExceptOption = Annotated[
    list[str] | None, typer.Option("--except", metavar="ROLE|SERVER", help="without these servers; repeatable")
]
WatchOption = Annotated[
    int, typer.Option("--watch", min=0, help="seconds to watch the site after the first server of each tier")
]


def patch(
    dry_run: DryRunOption = False,
    role: RoleOption = None,
    on: OnOption = None,
    without: ExceptOption = None,
    watch: WatchOption = WATCH_SECONDS,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    output: OutputOption = "text",
) -> None:
    """Install Debian's updates, one server at a time. Reboots or restarts what needs it."""
    session = open_session(file, environment)
    servers = selected_servers(session.site, role, on or (), without or ())
    design = session.known_design()
    if dry_run:
        asyncio.run(_show(session, design, servers, output))
    else:
        asyncio.run(_patch_and_report(session, design, servers, watch, output))


async def _show(session: Session, design: Design, servers: tuple[Server, ...], output: str) -> None:
    """What would happen, then what is in the way of it."""
    async with open_fleet(session.site.servers, session.site.access) as fleet:
        state = await _read(session, design, fleet, servers, download=False)
        turns = plan_turns(session.site, state.status.servers, state.updates)
        if output == "json":
            print_json(as_document(session.site, turns, PatchOutcome()))
        else:
            print(as_text(session.site, turns))
        state.require_ready(session.site.name)


async def _patch_and_report(
    session: Session, design: Design, servers: tuple[Server, ...], watch: int, output: str
) -> None:
    try:
        text = await _patch(session, design, servers, watch, output)
    except UserError as error:
        await _report(design, STOPPED, str(error))
        raise
    if output == "text":
        print(text)
    await _report(design, SUCCEEDED, text)


async def _report(design: Design, subject: str, text: str) -> None:
    try:
        await send_report(design.layout, subject, text)
    except (UserError, *LOST) as error:
        # The patch itself is as it was.
        log(f"warning: {error}")


async def _patch(session: Session, design: Design, servers: tuple[Server, ...], watch: int, output: str) -> str:
    """The summary. UserError if it stops."""
    async with (
        Connections(session.site, session.vault) as connections,
        recorded_run(session.site, connections.fleet, "patch"),
    ):
        state = await _read(session, design, connections.fleet, servers, download=True)
        state.require_ready(session.site.name)
        turns = plan_turns(session.site, state.status.servers, state.updates)
        if turns:
            log(as_text(session.site, turns))
        health = Health(design.layout, connections, partial(read_site_status, session), _log_server)
        run = PatchRun(design, connections, health, _log_server, watch)
        outcome = await run.run(state.updates)
        if output == "json":
            print_json(as_document(session.site, turns, outcome))
        if outcome.stopped:
            raise stop_message(outcome)
    return summary(session.site, outcome)


def _log_server(server: str, text: str) -> None:
    log(f"  {server}: {text}")


@dataclass(frozen=True)
class PatchState:
    """What is checked before the first server is drained."""

    updates: Mapping[str, ServerUpdates]
    status: SiteStatus
    alerts: tuple[str, ...]

    def require_ready(self, name: str) -> None:
        require_upgradable(self.updates)
        begun = [server for server, updates in self.updates.items() if updates.begun]
        require_healthy_site(name, self.status, self.alerts, begun)


async def _read(
    session: Session, design: Design, fleet: Fleet, servers: tuple[Server, ...], *, download: bool
) -> PatchState:
    for failure in fleet.failures.values():
        raise failure
    # Before the servers are busy with lists of packages.
    status, alerts = await asyncio.gather(read_site_status(session, fleet), critical_alerts(design.layout, fleet))
    return PatchState(await read_updates(design, fleet, servers, download=download), status, alerts)
