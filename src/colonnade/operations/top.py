"""Asks web servers, database servers and a monitor what has kept the site busy."""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from typing import Any

from colonnade.components.nginx.api import ACCESS_LOG
from colonnade.components.statements.api import LOCK_WAITS, QUERIES, activity_command, queries_command
from colonnade.errors import Exit, UserError
from colonnade.model.layout import Layout
from colonnade.model.site import Role
from colonnade.observe import prometheus
from colonnade.observe.connections_query import read_connections
from colonnade.observe.heartbeat import LiveServer, live_fleet
from colonnade.observe.top import (
    LIVE_SECONDS,
    ROWS,
    LockWait,
    Top,
    costliest_clients,
    costliest_queries,
    load_queries,
    load_tables,
    merged_paths,
)
from colonnade.onhost.steps.sum_paths import sum_access_log
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet, open_fleet

POLL = 0.1


async def look_back(layout: Layout, since: float) -> Top:
    """Connects, and reads `top` once. Raises UserError if no server answers."""
    async with open_fleet(layout.site.servers, layout.site.access) as fleet:
        top = await read_top(layout, fleet, since)
    if not fleet.remotes:
        problem, detail = "no server answers", "\n".join(top.unseen)
        raise UserError(layout.site.name, problem, "colonnade status", detail=detail, exit_code=Exit.UNREACHABLE)
    return top


async def follow_top(layout: Layout, servers: Sequence[LiveServer], pause: float) -> AsyncIterator[Top]:
    """Yields `top` for the last minute, again and again, over connections that stay open."""
    # The first view waits for the logins, and no longer than a pause for a lost server.
    for _ in range(round(pause / POLL)):
        if not any(server.is_pending for server in servers):
            break
        await asyncio.sleep(POLL)
    while True:
        yield await read_top(layout, live_fleet(servers), time.time() - LIVE_SECONDS)
        await asyncio.sleep(pause)


async def read_top(layout: Layout, fleet: Fleet, since: float) -> Top:
    """Asks the servers what has kept them busy. Servers that do not answer are listed in `unseen`."""
    unseen = [_line(error) for error in fleet.failures.values()]

    async def ask_all(role: Role, question: Callable[[Remote], Awaitable[Any]]) -> dict[str, Any]:
        answers, errors = await fleet.run_on(question, fleet.reached(layout.with_role(role)))
        unseen.extend(map(_line, errors.values()))
        return answers

    async def ask_one_monitor() -> Any:
        """Returns the load tables of the first monitor that answers. If none does, adds their errors to `unseen`."""
        if layout.site.access.is_granted:
            # The load of servers and pools is that of all apps.
            return {}
        problems = []
        for name in fleet.reached(layout.with_role(Role.MONITOR)):
            answers, errors = await fleet.run_on(lambda remote: _load(layout, remote, since), [name])
            if answers:
                return answers[name]
            problems.append(_line(errors[name]))
        unseen.extend(problems)
        return {}

    reader, by_app = (ACCESS_LOG.reader, ACCESS_LOG.path), len(layout.site.apps) > 1
    logs, queries, locks, connections, load = await asyncio.gather(
        ask_all(Role.WEB, lambda remote: ask(remote, sum_access_log, reader, since, by_app=by_app)),
        ask_all(Role.DB, lambda remote: _queries(remote, since)),
        ask_all(Role.DB, _lock_waits),
        ask_all(Role.DB, read_connections),
        ask_one_monitor(),
    )
    paths = merged_paths(log["paths"] for log in logs.values())
    return Top(
        since,
        tuple(sorted(paths, key=lambda path: path.mean, reverse=True)[:ROWS]),
        tuple(sorted(paths, key=lambda path: path.requests, reverse=True)[:ROWS]),
        costliest_queries(queries),
        tuple(wait for waits in locks.values() for wait in waits),
        load,
        tuple(unseen),
        connections=tuple(connection for answer in connections.values() for connection in answer),
        clients=costliest_clients(log["clients"] for log in logs.values()),
        agents=costliest_clients(log["agents"] for log in logs.values()),
    )


def _line(error: UserError) -> str:
    """Formats an error as one line."""
    return f"{error.where}: {error.problem}"


async def _queries(remote: Remote, since: float) -> Any:
    """Reads the costliest queries since `since` from a database server."""
    moment = f"{since:.3f}"
    return json.loads(
        await remote.require_or_step(queries_command(moment), QUERIES, "its queries cannot be read", moment)
    )


async def _lock_waits(remote: Remote) -> list[LockWait]:
    """Reads the queries that wait for a lock on a database server."""
    lines = await remote.require_or_step(activity_command(LOCK_WAITS), LOCK_WAITS, "its locks cannot be read", "")
    return [LockWait(remote.server.name, **json.loads(line)) for line in lines.splitlines()]


async def _load(layout: Layout, remote: Remote, since: float) -> Any:
    """Reads the load of apps, pools and servers from a monitor's Prometheus."""
    queries, problem = load_queries(time.time() - since), "Prometheus does not answer"
    command = prometheus.curl(layout, remote.server, [prometheus.query(query) for query in queries.values()])
    lines = (await remote.require(command, problem, hint="colonnade status")).decode().splitlines()
    answers = [samples for line in lines if (samples := prometheus.samples(line)) is not None]
    if len(answers) != len(queries):
        raise UserError(remote.server.name, problem, "colonnade status")
    return load_tables(dict(zip(queries, answers, strict=True)))
