"""`colonnade top`: what is slow, and what is busy?"""

from __future__ import annotations

import asyncio
import shutil
import sys
import time
from datetime import datetime
from typing import Annotated

import typer

from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import Session, open_session, print_json
from colonnade.cli.common.typed_time import parse_time
from colonnade.cli.output.top import as_document, as_lines
from colonnade.observe.top import Top
from colonnade.operations.top import read_top
from colonnade.remote.fleet import open_fleet

WINDOW_SECONDS, REFRESH_SECONDS = 60, 5
LIVE_ROWS = 5

SinceOption = Annotated[
    str | None, typer.Option("--since", help="look back once: 10min, 2h, 1d or a time, like 2026-11-26 06:30")
]


def top(
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    since: SinceOption = None,
    output: OutputOption = "text",
) -> None:
    """Show what is slow. Paths, queries, waits for locks and the load of servers, live in a terminal."""
    begin = parse_time("--since", since, datetime.now()).timestamp() if since else None
    session = open_session(file, environment)
    while begin is None and output == "text" and sys.stdout.isatty():
        lines = as_lines(session.site, asyncio.run(_read(session, None)), LIVE_ROWS)
        width = shutil.get_terminal_size().columns
        print("\x1b[2J\x1b[H" + "\n".join(line[:width] for line in lines), flush=True)
        time.sleep(REFRESH_SECONDS)
    seen = asyncio.run(_read(session, begin))
    if output == "json":
        print_json(as_document(seen))
    else:
        print("\n".join(as_lines(session.site, seen)))


async def _read(session: Session, since: float | None) -> Top:
    async with open_fleet(session.site.servers, session.site.access) as fleet:
        return await read_top(session.layout(), fleet, since or time.time() - WINDOW_SECONDS)
