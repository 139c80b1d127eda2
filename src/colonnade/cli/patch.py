"""`colonnade patch`: installs updates on all servers while the site serves."""

from __future__ import annotations

import asyncio
from typing import Annotated

import typer

from colonnade.cli.common.completion import server_names
from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import log, open_session, print_json
from colonnade.cli.output.patch import as_document, as_text
from colonnade.model.site import Role
from colonnade.operations.patch import patch as operation
from colonnade.operations.patch.order import selected_servers
from colonnade.operations.patch.patch import PatchOutcome, Turns, summary

DryRunOption = Annotated[bool, typer.Option("--dry-run", help="only show what would happen")]
RoleOption = Annotated[Role | None, typer.Option("--role", help="only servers with this role")]
OnOption = Annotated[
    list[str] | None,
    typer.Option("--on", metavar="SERVER", autocompletion=server_names, help="only this server; repeatable"),
]
ExceptOption = Annotated[
    list[str] | None,
    typer.Option(
        "--except", metavar="ROLE|SERVER", autocompletion=server_names, help="without these servers; repeatable"
    ),
]
WatchOption = Annotated[
    int,
    typer.Option(
        "--watch", metavar="SECONDS", min=0, help="how long to watch the site after the first server of each tier"
    ),
]


def patch(
    dry_run: DryRunOption = False,
    role: RoleOption = None,
    on: OnOption = None,
    without: ExceptOption = None,
    watch: WatchOption = operation.WATCH_SECONDS,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    output: OutputOption = "text",
) -> None:
    """Install Debian's updates, one server at a time. Reboots or restarts what needs it."""
    session = open_session(file, environment)
    servers = selected_servers(session.site, role, on or (), without or ())
    site = session.site

    def show_outcome(turns: Turns, outcome: PatchOutcome) -> None:
        if output == "json":
            print_json(as_document(site, turns, outcome))
        elif not outcome.stopped:
            print(with_given_options(as_text(site, turns) if dry_run else summary(site, outcome)))

    if dry_run:
        # What would happen, then what is in the way of it.
        plan = asyncio.run(operation.plan_patch(session, servers))
        show_outcome(plan.turns, PatchOutcome())
        plan.require_ready()
    else:
        asyncio.run(
            operation.patch(
                session, servers, watch, on_plan=lambda turns: log(as_text(site, turns)), on_end=show_outcome
            )
        )
