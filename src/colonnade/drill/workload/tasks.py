"""Tasks: every app server queues some in the app's Valkey; afterwards the queue is read and deleted."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import asynccontextmanager, suppress
from itertools import count
from typing import NamedTuple

from colonnade.drill.history import Result
from colonnade.drill.sql.client import LIMIT, Answer
from colonnade.drill.sql.relay import PORT
from colonnade.drill.sql.routes import Route
from colonnade.drill.waiting import pause, wait_for_either
from colonnade.drill.workload.context import Context

QUEUE = "colonnade-drill"
# Seconds between two tasks of an app server, and before it connects again.
PAUSE = 0.1
NO_ANSWER = (OSError, EOFError)


class RefusedError(OSError):
    """Valkey has answered with an error."""


class Connection(NamedTuple):
    answers: asyncio.StreamReader
    commands: asyncio.StreamWriter

    async def call(self, command: str) -> list[str]:
        """Returns the words of the answer. Raises one of NO_ANSWER."""
        self.commands.write(f"{command}\r\n".encode())
        async with asyncio.timeout(LIMIT):
            line = await self._read_line()
            if line.startswith("-"):
                raise RefusedError(line[1:])
            # Each word of a list follows a line with its length.
            return [await self._read_line() for _ in range(2 * int(line[1:]) if line.startswith("*") else 0)][1::2]

    async def _read_line(self) -> str:
        return (await self.answers.readuntil(b"\r\n")).decode().rstrip()


@asynccontextmanager
async def queued_tasks(context: Context, routes: Sequence[Route]) -> AsyncIterator[dict[str, frozenset[str]]]:
    """Queues tasks over each route during the block. Then it fills in the tasks that Valkey has."""
    copies, until = dict[str, frozenset[str]](), asyncio.Event()
    # An interrupted drill may have left its queue.
    await _ask_any(routes, f"DEL {QUEUE}")
    try:
        async with asyncio.TaskGroup() as group:
            for route in routes:
                group.create_task(_produce(context, route, until))
            try:
                yield copies
            finally:
                until.set()
        if (tasks := await _ask_any(routes, f"LRANGE {QUEUE} 0 -1")) is not None:
            copies["Valkey's primary"] = frozenset(tasks)
    finally:
        await _ask_any(routes, f"DEL {QUEUE}")


async def _produce(context: Context, route: Route, until: asyncio.Event) -> None:
    """Queues one task after the other until the end, and connects again after each that fails."""
    tasks = (f"{route.server}-{number}" for number in count(1))
    while await pause(PAUSE, until) and await wait_for_either(route.relay.up, until):
        with suppress(*NO_ANSWER):
            async with _connect(route) as connection:
                await _push(context, connection, f"tasks@{route.server}", tasks, until)


async def _push(
    context: Context, connection: Connection, client: str, tasks: Iterator[str], until: asyncio.Event
) -> None:
    answer = Answer(Result.OK)
    while answer.result is Result.OK and await pause(PAUSE, until):
        task, started = next(tasks), context.clock.now()
        try:
            await connection.call(f"RPUSH {QUEUE} {task}")
        except RefusedError as error:
            answer = Answer(Result.FAIL, detail=str(error))
        except NO_ANSWER:
            answer = Answer(Result.UNKNOWN, detail="no answer")
        context.record(client, "tasks.push", task, None, started, started, answer)


@asynccontextmanager
async def _connect(route: Route) -> AsyncIterator[Connection]:
    connection = Connection(*await asyncio.open_unix_connection(route.relay.folder / f".s.PGSQL.{PORT}"))
    try:
        await connection.call(f"AUTH {route.user} {route.password}")
        yield connection
    finally:
        connection.commands.close()


async def _ask_any(routes: Sequence[Route], command: str) -> list[str] | None:
    """Returns the answer over the first route that gives one."""
    for route in routes:
        with suppress(*NO_ANSWER):
            async with _connect(route) as connection:
                return await connection.call(command)
    return None
