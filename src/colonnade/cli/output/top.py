"""What keeps the site busy, as tables and as JSON."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import asdict
from datetime import datetime
from typing import Any

from colonnade.cli.output.terminal_text import visible
from colonnade.model.plurals import first_few
from colonnade.model.site import Site
from colonnade.observe.connections import Connection, command_to_end, lock_holder, running, usages
from colonnade.observe.top import ROWS, ClientSums, PathSums, Top

VERSION = 1
MOST_UNITS = 4


def as_document(top: Top) -> dict[str, Any]:
    """Returns the result of `top` as JSON data."""
    return {
        "version": VERSION,
        "since": top.since,
        "slowest_paths": [asdict(path) for path in top.slowest_paths],
        "frequent_paths": [asdict(path) for path in top.frequent_paths],
        "queries": [asdict(query) for query in top.queries],
        "locks": [asdict(wait) for wait in top.locks],
        "running": [_running_document(connection) for connection in running(top.connections)],
        "connections": [asdict(usage) for usage in usages(top.connections)],
        "clients": [asdict(client) for client in top.clients],
        "agents": [asdict(agent) for agent in top.agents],
        "apps": top.load.get("apps", {}),
        "pools": top.load.get("pools", {}),
        "servers": top.load.get("servers", {}),
        "unseen": list(top.unseen),
    }


def _running_document(connection: Connection) -> dict[str, Any]:
    return {
        "server": connection.server,
        "database": connection.database,
        "pid": connection.pid,
        "unit": connection.unit,
        "state": connection.state,
        "seconds": connection.seconds,
        "query": connection.query,
    }


def as_lines(site: Site, top: Top, rows: int | None = None) -> list[str]:
    """Formats all tables of `top`, with control characters escaped, because visitors choose the paths."""
    sections = (
        [
            f"{site.name} since {_local_time(top.since)}",
            *(f"not seen: {reason}" for reason in top.unseen),
            *_load(top, rows),
            *_usages(top, rows),
        ],
        [*_running(top, rows), *_locks(top, rows), *_how_to_end(site, top)],
        _paths("slowest paths", top.slowest_paths[:rows]),
        _paths("most frequent paths", top.frequent_paths[:rows]),
        _clients("clients that took the most time", top.clients[:rows]),
        _clients("user agents that took the most time", top.agents[:rows]),
        _queries(top, rows),
    )
    return [visible(line) for section in sections for line in (*section, "")][:-1]


def fitted(site: Site, top: Top, height: int) -> list[str]:
    """Returns the lines of `top` with as many rows in each table as fit into `height`."""
    views = (as_lines(site, top, rows) for rows in range(ROWS, 0, -1))
    tightest = [line for line in as_lines(site, top, 1) if line]
    return next((lines for lines in views if len(lines) <= height), tightest[:height])


def _load(top: Top, rows: int | None) -> Iterator[str]:
    """Yields the load of the busiest servers, of the apps, and of the connection pools."""
    servers = top.load.get("servers", {})
    busiest = sorted(servers, key=lambda name: max(servers[name].values()), reverse=True)[:rows]
    for server in sorted(busiest):
        yield f"  {server:<10} " + "  ".join(f"{name} {share:4.0%}" for name, share in servers[server].items())
    if others := len(servers) - len(busiest):
        yield f"  and {others} less busy"
    for app, figures in sorted(top.load.get("apps", {}).items()):
        mean, most, workers = (figures.get(key, 0) for key in ("requests_in_progress", "most_in_progress", "workers"))
        yield f"  {app}: {mean:.1f} requests in progress on {workers:.0f} workers, at most {most:.0f}"
    for pool, figures in sorted(top.load.get("pools", {}).items()):
        if waiting := figures.get("most_waiting"):
            longest = figures.get("longest_wait", 0)
            yield f"  {pool}: {waiting:.0f} queries waited for a pooled connection, up to {longest:.0f} s"


def _usages(top: Top, rows: int | None) -> Iterator[str]:
    """Yields how many connections each database role uses, and through which units."""
    for usage in usages(top.connections)[:rows]:
        units = first_few([f"{count} {unit}" for unit, count in usage.units.items()], MOST_UNITS)
        yield f"  {usage.role} on {usage.server}: {usage.used} of {usage.limit} connections, {usage.idle} idle: {units}"


def _running(top: Top, rows: int | None) -> Iterator[str]:
    """Yields the queries and transactions that run now."""
    connections = running(top.connections)
    yield f"queries and transactions that run now: {len(connections)}" if connections else "no query runs now"
    for connection in connections[: rows or ROWS]:
        who = f"{connection.pid} on {connection.server}, {connection.unit or connection.role}"
        yield f"  {who}, {connection.state} for {connection.seconds:.0f} s: {_one_line(connection.query)}"


def _how_to_end(site: Site, top: Top) -> Iterator[str]:
    """Yields the command for the holder of a lock, or else for the longest query."""
    suspect = lock_holder(top.connections) or next(iter(running(top.connections)), None)
    if suspect and not site.access.is_granted:
        yield f"to end {suspect.pid}: {command_to_end(site, suspect)}"


def _clients(title: str, clients: Iterable[ClientSums]) -> Iterator[str]:
    """Yields a table of clients or user agents, with their requests, times and errors."""
    yield f"{'requests':>9} {'mean ms':>9} {'total s':>9} {'5xx':>6}  {title}"
    for client in clients:
        times = f"{client.seconds / client.requests * 1000:>9,.0f} {client.seconds:>9,.1f}"
        yield f"{client.requests:>9,} {times} {client.errors:>6,}  {client.name}"


def _locks(top: Top, rows: int | None) -> Iterator[str]:
    """Yields the queries that wait for a lock, and who holds it."""
    yield "waiting for a lock now" if top.locks else "no query waits for a lock now"
    # Each query in a queue for one row waits for all queries before it.
    waits = {(wait.server, wait.pid): wait for wait in top.locks}
    shown = list(waits.values())[:rows]
    for wait in shown:
        yield f"  {wait.pid} on {wait.server}, for {wait.seconds:.0f} s: {_one_line(wait.query)}"
        yield f"    behind {wait.holder_pid}, {wait.holder_state}: {_one_line(wait.holder_query)}"
    others = sum(bool(connection.waits_for) for connection in top.connections) - len(shown)
    if shown and others > 0:
        yield f"  and {others} more"


def _paths(title: str, paths: Iterable[PathSums]) -> Iterator[str]:
    """Yields a table of paths, with their requests, times and errors."""
    yield f"{'requests':>9} {'mean ms':>9} {'max ms':>9} {'5xx':>6}  {title}"
    for path in paths:
        milliseconds = f"{path.mean * 1000:>9,.0f} {path.slowest * 1000:>9,.0f}"
        yield f"{path.requests:>9,} {milliseconds} {path.errors:>6,}  {path.path}"


def _queries(top: Top, rows: int | None) -> Iterator[str]:
    """Yields the table of the queries that took the most time."""
    starts = [query.since for query in top.queries if query.since]
    since = f", since {_local_time(min(starts))}" if starts else ""
    yield f"{'calls':>9} {'mean ms':>9} {'total s':>9}  queries that took the most time{since}"
    for query in top.queries[:rows]:
        figures = f"{query.calls:>9,} {query.seconds / query.calls * 1000:>9,.1f} {query.seconds:>9,.1f}"
        yield f"{figures}  {query.database} on {query.server}: {_one_line(query.query)}"


def _one_line(query: str) -> str:
    return " ".join(query.split())


def _local_time(seconds: float) -> str:
    return f"{datetime.fromtimestamp(seconds).astimezone():%Y-%m-%d %H:%M:%S}"
