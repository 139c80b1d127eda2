"""Files: every app server writes some among those of visitors; afterwards each of them is read on every app server."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from itertools import count
from typing import Any

from colonnade.components.app.api import account
from colonnade.components.uploads.api import uploads_mount
from colonnade.drill.clock import Clock
from colonnade.drill.history import Operation, Result
from colonnade.drill.target import DrillTarget
from colonnade.drill.waiting import pause
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.site import Role, Server
from colonnade.remote.agent import ask
from colonnade.remote.connection import LOST, Remote, connect
from colonnade.remote.fleet import open_fleet

FOLDER = ".colonnade-drill"
# Of each app server, in seconds; a file of 20 kB takes 21 ms on a quiet site.
PAUSE = 0.25
# As long as a query waits for a new primary.
LIMIT = 65.0
AGAIN = 1.0

Record = Callable[[Operation], None]
Copies = dict[str, frozenset[str]]
"""Names of the complete files, by app server."""


@asynccontextmanager
async def written_files(target: DrillTarget, clock: Clock, record: Record) -> AsyncIterator[Copies]:
    """Until the block ends. The copies are there afterwards, and no file is left."""
    copies: Copies = {}
    if not target.app.uploads:
        yield copies
        return
    until = asyncio.Event()
    try:
        async with asyncio.TaskGroup() as group:
            for server in target.site.with_role(Role.APP):
                group.create_task(_write(target, server, clock, record, until))
            try:
                yield copies
            finally:
                until.set()
        copies.update(await _on_each(target, "intact"))
    finally:
        await _on_each(target, "remove")


async def _write(target: DrillTarget, server: Server, clock: Clock, record: Record, until: asyncio.Event) -> None:
    """One file after the other; a lost server is tried again."""
    names = (f"{server.name}-{number}" for number in count(1))
    while not until.is_set():
        try:
            async with connect(server, target.site.access) as remote:
                while await pause(PAUSE, until):
                    operation = await _write_one(remote, target.app, next(names), clock)
                    record(operation)
                    if operation.result is Result.UNKNOWN:
                        # Its connection may be as lost as the answer.
                        break
        except (UserError, *LOST):
            await pause(AGAIN, until)


async def _write_one(remote: Remote, app: App, name: str, clock: Clock) -> Operation:
    started = clock.now()
    try:
        async with asyncio.timeout(LIMIT):
            answer = await _ask(remote, app, "write", name=name)
    except (TimeoutError, UserError, *LOST) as error:
        answer = {"result": Result.UNKNOWN, "detail": str(error) or f"no answer in {LIMIT:.0f} s"}
    result, detail = Result(answer["result"]), answer["detail"]
    client = f"files@{remote.server.name}"
    return Operation(client, "files.write", name, None, started, started, clock.now(), result, detail)


async def _on_each(target: DrillTarget, op: str) -> Mapping[str, frozenset[str]]:
    """The answers of the app servers that gave one."""
    async with open_fleet(target.site.with_role(Role.APP), target.site.access) as fleet:
        answers, _ = await fleet.run_on(lambda remote: _ask(remote, target.app, op))
    return {name: frozenset(answer or ()) for name, answer in answers.items()}


async def _ask(remote: Remote, app: App, op: str, **more: str) -> Any:
    folder = f"{uploads_mount(app)}/{FOLDER}"
    return await ask(remote, "drill_files", op=op, folder=folder, user=account(app.name), **more)
