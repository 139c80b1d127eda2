"""`colonnade dashboard`: one page that shows the site as it is, on this computer."""

from __future__ import annotations

import asyncio
import secrets
import webbrowser
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext, suppress
from pathlib import Path
from socket import socket
from typing import Annotated

import typer
import uvicorn

from colonnade.cli.common.given_options import completion
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption
from colonnade.cli.common.session import Session, log, open_session
from colonnade.cli.output.at_work import end_at_work
from colonnade.components import discover
from colonnade.components.pgbackrest.api import one_server_warning
from colonnade.model.outline import make_outline
from colonnade.observe.dashboard.live_updates import LiveUpdates
from colonnade.observe.dashboard.refresh import keep_refreshing
from colonnade.observe.dashboard.routes import application
from colonnade.observe.dashboard.server import open_socket, server
from colonnade.observe.dashboard.sources.ssh import SshSource, ssh_source
from colonnade.operations.top import follow_top
from colonnade.remote.fleet import check_site_once
from colonnade.spec import atomic_files as files

LOCALHOST = "127.0.0.1"
# Each look reads a minute of every access log.
TOP_SECONDS = 10

PortOption = Annotated[int, typer.Option("--port", min=0, max=65535, help="port on 127.0.0.1; 0 takes a free one")]
BrowserOption = Annotated[bool, typer.Option("--browser/--no-browser", help="open the page in a browser")]


def dashboard(
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    port: PortOption = 0,
    browser: BrowserOption = True,
) -> None:
    """Show the site in a browser, until Ctrl-C. The page is read-only, and only this computer can open it."""
    session = open_session(file, environment)
    with suppress(KeyboardInterrupt):
        asyncio.run(_serve(session, port, browser))


async def _serve(session: Session, port: int, browser: bool) -> None:
    """Serves the dashboard on localhost behind a secret URL, and may open it in a browser."""
    await check_site_once(session.site.servers, session.site.access)
    token = secrets.token_urlsafe(24)
    with open_socket(LOCALHOST, port) as opened:
        at = f"{LOCALHOST}:{opened.getsockname()[1]}"
        hub = LiveUpdates(session.site.name, completion().in_html)
        hosts = (at, f"localhost:{at.partition(':')[2]}")
        web = server(application(hub, token, hosts), hub)
        url = f"http://{at}/{token}/"
        end_at_work()
        print(url, flush=True)
        log("press Ctrl-C to stop")
        with _open_browser(session.loaded.state, url) if browser else nullcontext():
            await _run_together(session, hub, web, opened)


async def _run_together(session: Session, hub: LiveUpdates, web: uvicorn.Server, opened: socket) -> None:
    """Serves the dashboard until the web server ends, and refreshes its data meanwhile."""
    shape = make_outline(session.site, discover().values(), one_server_warning(session.site))
    async with ssh_source(session.layout()) as source:
        work = (keep_refreshing(hub, shape, source.observation), _keep_top(source))
        tasks = [asyncio.create_task(coroutine) for coroutine in work]
        try:
            await web.serve(sockets=[opened])
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)


async def _keep_top(source: SshSource) -> None:
    async for top in follow_top(source.layout, source.servers, TOP_SECONDS):
        source.top = top


@contextmanager
def _open_browser(folder: Path, url: str) -> Iterator[None]:
    """Opens the URL through a file that only this user can read.

    Every process could see it in a browser's command line.
    """
    page = folder / "dashboard.html"
    files.private_folder(folder)
    page.unlink(missing_ok=True)
    link = f'<meta http-equiv="refresh" content="0; url={url}"><a href="{url}">The dashboard</a>\n'
    files.create(page, link.encode())
    try:
        if not webbrowser.open(page.absolute().as_uri()):
            log("no browser was found: open the address above")
        yield
    finally:
        page.unlink(missing_ok=True)
