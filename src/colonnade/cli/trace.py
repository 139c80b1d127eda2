"""`colonnade trace URL`: the way one request took."""

from __future__ import annotations

import asyncio
from dataclasses import asdict
from typing import Annotated

import typer

from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import Session, log, open_session, print_json
from colonnade.components.haproxy.api import own_headers
from colonnade.observe.trace import Hop, Trace
from colonnade.observe.trace import trace as follow
from colonnade.operations.opening.secrets_revision import revision_error
from colonnade.remote.fleet import open_fleet

UrlArgument = Annotated[str, typer.Argument(help="A URL of the site, or a path like /entries.json.")]


def trace(
    url: UrlArgument = "/",
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    output: OutputOption = "text",
) -> None:
    """Send one request and print each hop. Shows load balancer, web server and worker, with their times."""
    session = open_session(file, environment)
    trace = asyncio.run(_trace(session, url))
    if output == "json":
        print_json({"version": 1, **asdict(trace)})
        return
    print(f"{trace.url} → {trace.status}, request {trace.request_id or 'without an ID'}")
    for hop in trace.hops:
        print(hop_line(hop))


def hop_line(hop: Hop) -> str:
    time = "" if hop.milliseconds is None else f"{hop.milliseconds:8.1f} ms"
    return f"  {hop.place:<11} {hop.name:<16} {time}  {hop.detail}"


async def _trace(session: Session, url: str) -> Trace:
    """Requests the URL, and returns its hops from the servers' logs."""
    async with open_fleet(session.site.servers, session.site.access) as fleet:
        trace = await follow(session.site, fleet, url, session.visitor_cas, own_headers(session.site, session.vault))
        # Afterwards: the servers' work for it would be in the times of the request.
        if error := await revision_error(session.site, session.vault, fleet):
            log(f"warning: {error}")
        return trace
