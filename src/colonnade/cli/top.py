"""`colonnade top`: what is slow, and what is busy?"""

from __future__ import annotations

import asyncio
import shutil
import sys
import time
from contextlib import suppress
from datetime import datetime
from typing import Annotated

import typer

from colonnade.cli.common.completion import app_names
from colonnade.cli.common.developer import own_developer
from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import open_session, print_json
from colonnade.cli.common.typed_time import parse_time
from colonnade.cli.output.at_work import end_at_work
from colonnade.cli.output.top import as_document, as_lines, fitted
from colonnade.errors import Exit, UserError
from colonnade.model.layout import Layout
from colonnade.model.site import Site
from colonnade.observe.heartbeat import LiveServer, live_servers
from colonnade.observe.top import LIVE_SECONDS, Top
from colonnade.operations.top import follow_top, look_back
from colonnade.remote.fleet import check_site_once

REFRESH_SECONDS = 5
# The terminal cuts long lines itself: it knows how wide each character is.
HOME, NO_WRAP, WRAP, CLEAR_LINE, CLEAR_REST = "\x1b[H", "\x1b[?7l", "\x1b[?7h", "\x1b[2K", "\x1b[J"

SinceOption = Annotated[
    str | None,
    typer.Option("--since", metavar="TIME", help="look back once: 10min, 2h, 1d or a time, like 2026-11-26 06:30"),
]
AppOption = Annotated[
    str | None,
    typer.Option("--app", metavar="NAME", autocompletion=app_names, help="for a developer of several apps: the app"),
]


def top(
    app: AppOption = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    since: SinceOption = None,
    output: OutputOption = "text",
) -> None:
    """Show what is slow. Paths, clients, queries, locks, connections and the load of servers, live in a terminal."""
    begin = parse_time("--since", since, datetime.now()).timestamp() if since else None
    if developer := own_developer(file, environment, app):
        layout = developer.layout_of(developer.app(app))
    elif app:
        raise UserError("--app", "an operator sees all apps", "leave it out", exit_code=Exit.USAGE)
    else:
        layout = open_session(file, environment).layout()
    if begin is None and output == "text" and sys.stdout.isatty():
        with suppress(KeyboardInterrupt):
            asyncio.run(_live(layout))
        return
    snapshot = asyncio.run(look_back(layout, time.time() - LIVE_SECONDS if begin is None else begin))
    if output == "json":
        # Visitors choose the paths, and some terminals obey a control character such as U+009B.
        print_json(as_document(snapshot), ensure_ascii=True)
    else:
        print(with_given_options("\n".join(as_lines(layout.site, snapshot))))


async def _live(layout: Layout) -> None:
    """Redraws `top` until Ctrl-C. The last view stays on the screen."""
    # A developer cannot run the heartbeat of an open connection, and logs in for each view.
    while layout.site.access.is_granted:
        _redraw(layout.site, await look_back(layout, time.time() - LIVE_SECONDS))
        await asyncio.sleep(REFRESH_SECONDS)
    servers = [LiveServer(server, (), ()) for server in layout.site.servers]
    await check_site_once(layout.site.servers, layout.site.access)
    async with live_servers(servers, layout.site.access):
        async for snapshot in follow_top(layout, servers, REFRESH_SECONDS):
            _redraw(layout.site, snapshot)


def _redraw(site: Site, snapshot: Top) -> None:
    end_at_work()
    lines = map(with_given_options, fitted(site, snapshot, shutil.get_terminal_size().lines - 1))
    print(HOME + NO_WRAP + "".join(f"{CLEAR_LINE}{line}\n" for line in lines) + WRAP + CLEAR_REST, end="", flush=True)
