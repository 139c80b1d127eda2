"""`colonnade logs`: merges the journals of all servers."""

from __future__ import annotations

import asyncio
import os
import sys
from collections import deque
from contextlib import aclosing
from datetime import datetime
from typing import Annotated

import typer

from colonnade.cli.common.app_option import selected_app
from colonnade.cli.common.completion import app_names, server_names
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import Session, log, open_session
from colonnade.cli.common.typed_time import parse_time
from colonnade.cli.output.logs import Writer, writer
from colonnade.errors import Exit
from colonnade.model.site import Role
from colonnade.observe.log_stream import LogQuery, merged_lines
from colonnade.observe.logs import Selection, selected_servers

# About two screens.
LINES = 100
# Of each server, to show what came before the stream begins.
BEFORE = 5

ServersOption = Annotated[
    list[str] | None,
    typer.Option("--on", metavar="SERVER", autocompletion=server_names, help="only this server; repeatable"),
]
RoleOption = Annotated[Role | None, typer.Option("--role", help="only units of this role")]
AppOption = Annotated[
    str | None, typer.Option("--app", metavar="NAME", autocompletion=app_names, help="only this app's processes")
]
UnitOption = Annotated[str | None, typer.Option("--unit", "-u", help="only this systemd unit; may contain *")]
SinceOption = Annotated[
    str | None, typer.Option("--since", metavar="TIME", help="10min, 2h, 1d or a time, like 2026-11-26 06:30")
]
LinesOption = Annotated[int | None, typer.Option("-n", "--lines", min=0, help="only the last lines")]
FollowOption = Annotated[bool, typer.Option("--follow", help="print new lines until Ctrl-C")]
RequestOption = Annotated[
    str | None, typer.Option("--request", metavar="ID", help="the lines of one request, by its X-Request-ID")
]


def logs(
    on: ServersOption = None,
    role: RoleOption = None,
    app: AppOption = None,
    unit: UnitOption = None,
    since: SinceOption = None,
    lines: LinesOption = None,
    follow: FollowOption = False,
    request: RequestOption = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    output: OutputOption = "text",
) -> None:
    """Merge the logs of all servers, sorted by time."""
    session = open_session(file, environment)
    write = writer(output, list(session.site.by_name))
    begin = parse_time("--since", since, datetime.now()).timestamp() if since else None
    if request:
        # Here, not above: only this way needs what a trace needs.
        from colonnade.cli.logs_of_request import print_request

        asyncio.run(print_request(session, request, begin, output, write))
        return
    stored_name = selected_app(session.site, app).name if app else None
    tail = _tail(session, Selection(role, stored_name, unit, tuple(on or ())), begin, lines, follow)
    _until_interrupted(session, tail, write)


def _tail(session: Session, selection: Selection, since: float | None, lines: int | None, follow: bool) -> LogQuery:
    units = selected_servers(session.known_design(), selection)
    if lines is None and since is None:
        lines = BEFORE if follow else LINES
    return LogQuery(units, session.site.access, lines, since, follow, log)


def _until_interrupted(session: Session, tail: LogQuery, write: Writer) -> None:
    try:
        asyncio.run(_follow(session, tail, write) if tail.follow else _last(session, tail, write))
    except BrokenPipeError:
        # `| head` has seen enough; what Python would still flush at its end goes nowhere.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    except KeyboardInterrupt:
        # The usual end of a stream: nothing to finish, so nothing of what main says to a typer.Exit with this code.
        raise SystemExit(Exit.INTERRUPTED) from None


async def _follow(session: Session, tail: LogQuery, write: Writer) -> None:
    async with aclosing(merged_lines(tail, session.site.by_name)) as stream:
        async for line in stream:
            write(line)


async def _last(session: Session, tail: LogQuery, write: Writer) -> None:
    """Each server gave its last so many; of all together only as many are wanted."""
    lines = [line async for line in merged_lines(tail, session.site.by_name)]
    # A log file that several processes write is only roughly in order.
    for line in deque(sorted(lines, key=lambda line: line.time), tail.lines):
        write(line)
