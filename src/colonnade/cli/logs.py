"""`colonnade logs`: merges the journals of all servers."""

from __future__ import annotations

import asyncio
import math
import os
import stat
import sys
from collections.abc import Callable, Coroutine
from contextlib import aclosing
from dataclasses import replace
from time import monotonic
from typing import Annotated

import typer

from colonnade.cli.common.app_option import selected_app
from colonnade.cli.common.completion import app_names, server_names
from colonnade.cli.common.developer import own_developer
from colonnade.cli.common.given_options import completion
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import Session, log, open_session
from colonnade.cli.common.typed_time import parse_moment
from colonnade.cli.output.at_work import end_at_work, showing_results
from colonnade.cli.output.logs import Writer, writer
from colonnade.errors import Exit, UserError
from colonnade.model.site import Role, Site
from colonnade.observe import developer_logs
from colonnade.observe.log_filter import is_selected, log_readers, parse_filter
from colonnade.observe.log_stream import LogQuery, new_lines, past_lines
from colonnade.observe.logs import Selection
from colonnade.onhost.lib.log_entries import Entry, Grouping, last_entries
from colonnade.remote.clock import Ago, Moment

# About two screens.
LINES = 100
# To show what came before the stream begins.
BEFORE = 10
# So many more lines are read of each log, for the beginning of a traceback.
MARGIN = 500
# Seconds that a search looks back: a whole journal takes long.
BACK = 3600
# Seconds between two looks for complete entries of a stream.
TICK = 0.1

ServersOption = Annotated[
    list[str] | None,
    typer.Option("--on", metavar="SERVER", autocompletion=server_names, help="only this server; repeatable"),
]
RoleOption = Annotated[Role | None, typer.Option("--role", help="only units of this role")]
AppOption = Annotated[
    str | None, typer.Option("--app", metavar="NAME", autocompletion=app_names, help="only this app and its requests")
]
UnitOption = Annotated[
    list[str] | None,
    typer.Option("--unit", "-u", metavar="UNIT", help="only this systemd unit; may contain *; repeatable"),
]
GrepOption = Annotated[
    str | None, typer.Option("--grep", "-g", metavar="TEXT", help="only messages with this text; tracebacks stay whole")
]
LevelOption = Annotated[
    str | None,
    typer.Option("--level", metavar="LEVEL", help="error: only errors, tracebacks and 5xx; warning: warnings too"),
]
StatusOption = Annotated[
    list[str] | None,
    typer.Option("--status", metavar="STATUS", help="only requests with a status like 404 or 5xx; repeatable"),
]
SinceOption = Annotated[
    str | None, typer.Option("--since", metavar="TIME", help="10min, 2h, 1d or a time, like 2026-11-26 06:30")
]
UntilOption = Annotated[str | None, typer.Option("--until", metavar="TIME", help="no later lines; as for --since")]
LinesOption = Annotated[int | None, typer.Option("-n", "--lines", min=0, help="only the last lines")]
FollowOption = Annotated[
    bool, typer.Option("--follow", "--tail", help="print new lines until Ctrl-C; so does -f without a file")
]
RequestOption = Annotated[
    str | None, typer.Option("--request", metavar="ID", help="one request and its traceback, by its X-Request-ID")
]


def logs(
    on: ServersOption = None,
    role: RoleOption = None,
    app: AppOption = None,
    unit: UnitOption = None,
    grep: GrepOption = None,
    level: LevelOption = None,
    status: StatusOption = None,
    since: SinceOption = None,
    until: UntilOption = None,
    lines: LinesOption = None,
    follow: FollowOption = False,
    request: RequestOption = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    output: OutputOption = "text",
) -> None:
    """Merge the logs of all servers, sorted by time. Filters search the last hour, unless --since says otherwise."""
    wanted = parse_filter(grep, level, status or [])
    if until and follow:
        raise UserError("--until", "a stream has no end", "leave out --follow", exit_code=Exit.USAGE)
    begin = parse_moment("--since", since) if since else None
    end = parse_moment("--until", until) if until else None
    if begin is not None and end is not None and _local_time(begin) > _local_time(end):
        raise UserError("--until", f"{until} is before --since {since}", "swap the two times", exit_code=Exit.USAGE)
    if begin is None and (wanted or request):
        begin = end - BACK if isinstance(end, float) else Ago(BACK + (end.seconds if end else 0))
    developer = own_developer(file, environment, app)
    session = developer or open_session(file, environment)
    site, access, own_app = session.site, session.site.access, ""
    if developer:
        chosen = developer.app_of_units(app, unit or ())
        app, access, own_app = chosen.name, developer.access(chosen), chosen.name
    write = writer(output, list(site.by_name), completion())
    if request:
        # Here, not above: only this way needs what a trace needs.
        from colonnade.cli.logs_of_request import print_request

        asyncio.run(print_request(site, access, request, begin or 0.0, output, write, own_app))
        return
    stored_name = selected_app(site, app).name if app else None
    selection = Selection(role, stored_name, tuple(unit or ()), tuple(on or ()))
    if lines is None and not since and (follow or not wanted):
        lines = BEFORE if follow else LINES
    if isinstance(session, Session):
        readers = log_readers(site, session.known_design, selection, wanted)
    else:
        readers = developer_logs.log_readers(site, selected_app(site, own_app), selection, wanted)
    query = LogQuery(readers, access, wanted, None if wanted else lines, begin, end, log)

    def is_shown(entry: Entry) -> bool:
        return is_selected(entry, selection) and wanted.accepts(entry)

    async def print_logs() -> None:
        grouping = Grouping()
        has_printed = await _print_past(site, query, grouping, is_shown, write, lines, follow)
        end_at_work()
        if follow:
            await _follow(site, query, grouping, is_shown, write)
        elif len(query.failures) == len(readers):
            raise next(iter(query.failures.values()))
        elif wanted and not has_printed:
            hour = "the hour before --until" if until else "the last hour"
            log("no line matches" if since else f"no line of {hour} matches; --since 1d looks further back")

    try:
        asyncio.run(_while_output_is_read(print_logs()))
    except BrokenPipeError:
        # `| head` has seen enough; what Python would still flush at its end goes nowhere.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    except KeyboardInterrupt:
        # The usual end of a stream: nothing to finish, so nothing of what main says to a typer.Exit with this code.
        raise SystemExit(Exit.INTERRUPTED) from None


def _local_time(moment: Moment) -> float:
    return moment.made - moment.seconds if isinstance(moment, Ago) else moment


async def _while_output_is_read(work: Coroutine[None, None, None]) -> None:
    """Runs the work. Raises BrokenPipeError when the reader of a pipe ends, also while there is nothing to print."""
    loop, task, output = asyncio.get_running_loop(), asyncio.create_task(work), sys.stdout.fileno()

    def end() -> None:
        loop.remove_reader(output)
        task.cancel()

    # The writing end of a pipe counts as readable once the other end is closed.
    if stat.S_ISFIFO(os.fstat(output).st_mode) and sys.platform == "linux":
        loop.add_reader(output, end)
    await asyncio.wait([task])
    if task.cancelled():
        raise BrokenPipeError
    task.result()


async def _print_past(
    site: Site,
    query: LogQuery,
    grouping: Grouping,
    is_shown: Callable[[Entry], bool],
    write: Writer,
    lines: int | None,
    follow: bool,
) -> bool:
    """Writes what the servers have logged so far, or its last so many lines. Returns whether there was any."""
    past = replace(query, lines=None if query.lines is None else query.lines + MARGIN)
    kept, has_printed = list[Entry](), False
    async with aclosing(past_lines(past, site.by_name, skips_late=follow)) as batches:
        async for batch, read_until in batches:
            for line in batch:
                grouping.add(line)
            kept += filter(is_shown, grouping.take_settled(read_until))
            has_printed = has_printed or bool(kept)
            if kept and (lines is None or read_until == math.inf):
                with showing_results():
                    write(last_entries(kept, lines), lines)
                kept = []
            elif lines is not None and len(kept) > 2 * lines:
                kept = [*last_entries(kept, lines)]
    return has_printed


async def _follow(
    site: Site, query: LogQuery, grouping: Grouping, is_shown: Callable[[Entry], bool], write: Writer
) -> None:
    """Follows the merged logs, and writes each complete entry that passes the filter."""

    async def read() -> None:
        """Adds each new line of the servers' logs to `grouping`."""
        async with aclosing(new_lines(query, site.by_name)) as stream:
            async for line in stream:
                grouping.add(line, monotonic())

    reading = asyncio.create_task(read())
    try:
        while not reading.done():
            await asyncio.wait([reading], timeout=TICK)
            write([entry for entry in grouping.take(monotonic()) if is_shown(entry)], None)
        reading.result()
    finally:
        reading.cancel()
        await asyncio.wait([reading])
