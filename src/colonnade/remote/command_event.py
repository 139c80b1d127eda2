"""Has the servers record the command that runs, for `colonnade events`.

The command's first connections start the recording, so a command needs no code for it. Each recording server gets a
connection of its own, in a thread: a command opens and closes its own connections as it likes, and waits only for
the answer to its exit status.
"""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Sequence
from concurrent.futures import Future, as_completed, wait
from contextlib import suppress
from threading import Thread

from colonnade.errors import UserError
from colonnade.model.site import Access, Server

COPIES = 3
# A command can use two sites, or other servers later on. A drill connects to every server alone.
MOST_COPIES = 9
# Seconds that a command's end waits for the first copy, after a success and after a failure, and for the others.
SUCCESS_SECONDS, FAILURE_SECONDS, OTHERS_SECONDS = 15.0, 5.0, 1.0


class CommandEvent:
    def __init__(self, command: str, client: str) -> None:
        self.run, self.command, self.client = secrets.token_hex(8), command, client
        self.details: list[str] = []
        """What the command has changed, such as a release."""
        self._status = Future[int]()
        self._copies: dict[Server, Future[None]] = {}

    def begin(self, servers: Sequence[Server], access: Access) -> None:
        """Record the beginning on some of these servers, unless one of them has it. Returns at once."""
        if len(self._copies) >= MOST_COPIES or not self._copies.keys().isdisjoint(servers):
            return
        for server in servers[:COPIES]:
            self._copies[server] = Future()
            Thread(target=self._keep_copy, args=(server, access), daemon=True).start()

    def end(self, status: int) -> str:
        """Record the exit status. Returns the reason if the command has reached servers, and none has recorded it."""
        self._status.set_result(status)
        problem = "no server has answered in time" if self._copies else ""
        with suppress(TimeoutError):
            for copy in as_completed(self._copies.values(), FAILURE_SECONDS if status else SUCCESS_SECONDS):
                if not (error := copy.exception()):
                    wait(self._copies.values(), OTHERS_SECONDS)
                    return ""
                problem = str(error).partition("\n")[0] or type(error).__name__
        return problem

    def _keep_copy(self, server: Server, access: Access) -> None:
        """Records the event on the server in an event loop of its own. An error goes to the server's future."""
        try:
            asyncio.run(self._record(server, access))
        except Exception as error:
            self._copies[server].set_exception(error)

    async def _record(self, server: Server, access: Access) -> None:
        """Writes the command's beginning and end on one server."""
        # Here, not above: a command that refuses its arguments needs no SSH.
        from colonnade.onhost.steps.events import write_event
        from colonnade.remote.agent import ask
        from colonnade.remote.connection import LOST, Remote, connect

        async def write(remote: Remote, status: int | None) -> None:
            await ask(remote, write_event, self.run, self.command, self.client, status, "; ".join(self.details))

        try:
            async with connect(server, access) as remote:
                await write(remote, None)
                status = await asyncio.wrap_future(self._status)
                await write(remote, status)
        except (UserError, *LOST):
            # The command may have rebooted the server, or made room on its disk.
            status = await asyncio.wrap_future(self._status)
            async with connect(server, access) as remote:
                await write(remote, status)
        self._copies[server].set_result(None)


current: CommandEvent | None = None
"""Of this run, if its command is recorded. `main` sets it."""


def note_detail(text: str) -> None:
    """Add what the command has changed to its event."""
    if current and text:
        current.details.append(text)


def current_run() -> str:
    """Returns the name under which the servers record this run, or a new name if the command is not recorded."""
    return current.run if current else secrets.token_hex(8)
