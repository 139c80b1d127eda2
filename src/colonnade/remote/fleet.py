"""Connections to many servers at once; a server that cannot be reached is remembered, not fatal."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from functools import partial
from typing import TypeVar

from colonnade.errors import Exit, UserError
from colonnade.model.progress import Log, server_lines
from colonnade.model.site import Access, Server
from colonnade.remote import command_event, first_login
from colonnade.remote.connection import AGAIN, Remote, connect
from colonnade.remote.questions import after_each_question
from colonnade.remote.waiting import waiting_for

Answer = TypeVar("Answer")

# Logins cost the operator's processor about 7 ms each; more at once than this only lengthens each one's wait.
LOGINS_AT_ONCE = 64


@dataclass(frozen=True)
class Fleet:
    remotes: Mapping[str, Remote]
    failures: Mapping[str, UserError] = field(default_factory=dict)

    def reached(self, servers: Iterable[Server]) -> list[str]:
        """Returns the names of those servers that are connected."""
        return [server.name for server in servers if server.name in self.remotes]

    async def require(
        self, words: str, problem: str, names: Iterable[str] | None = None, stdin: bytes = b"", hint: str = AGAIN
    ) -> dict[str, bytes]:
        """Runs a script on all (or the named) servers at once: their outputs. UserError if it fails on one."""
        return await self.run_or_raise(lambda remote: remote.require(words, problem, stdin, hint), names)

    async def run_on(
        self, work: Callable[[Remote], Awaitable[Answer]], names: Iterable[str] | None = None
    ) -> tuple[dict[str, Answer], dict[str, UserError]]:
        """Runs the work on all servers, or the named ones, at once. Returns the answers and the errors by server."""
        chosen = [self.remotes[n] for n in (self.remotes if names is None else names)]
        results = await asyncio.gather(*(work(remote) for remote in chosen), return_exceptions=True)
        answers: dict[str, Answer] = {}
        errors: dict[str, UserError] = {}
        for remote, result in zip(chosen, results, strict=True):
            if isinstance(result, BaseException):
                errors[remote.server.name] = _as_user_error(remote.server, result)
            else:
                answers[remote.server.name] = result
        return answers, errors

    async def run_or_raise(
        self, work: Callable[[Remote], Awaitable[Answer]], names: Iterable[str] | None = None
    ) -> dict[str, Answer]:
        """Runs the work like `run_on`, and returns the answers. Once all have ended, it raises the first error."""
        answers, errors = await self.run_on(work, names)
        for error in errors.values():
            raise error
        return answers


def _as_user_error(server: Server, error: BaseException) -> UserError:
    """Returns the error as a UserError. Raises it again if it is neither a UserError nor a connection error."""
    if isinstance(error, UserError):
        return error
    if isinstance(error, OSError) or type(error).__module__.startswith("asyncssh"):
        return UserError(server.name, f"the connection was lost: {error}", "run the command again")
    raise error


@asynccontextmanager
async def open_fleet(servers: Iterable[Server], access: Access) -> AsyncIterator[Fleet]:
    """Logs in everywhere at once, and has the command recorded if it is one for `colonnade events`."""
    gate = asyncio.Semaphore(LOGINS_AT_ONCE)
    async with AsyncExitStack() as stack:

        async def login(server: Server) -> Remote | UserError:
            async with gate:
                try:
                    return await stack.enter_async_context(connect(server, access))
                except UserError as error:
                    return error

        all_servers = tuple(servers)
        results = await asyncio.gather(*(login(server) for server in all_servers))
        named = [(server.name, result) for server, result in zip(all_servers, results, strict=True)]
        if command_event.current:
            command_event.current.begin([result.server for result in results if isinstance(result, Remote)], access)
        fleet = Fleet(
            {name: result for name, result in named if isinstance(result, Remote)},
            {name: result for name, result in named if isinstance(result, UserError)},
        )
        await first_login.run_checks(fleet)
        with after_each_question(partial(_reconnect, fleet, login)):
            yield fleet


async def check_site_once(servers: Iterable[Server], access: Access) -> None:
    """Makes the checks of a first login, for a command that then keeps its own connection to each server."""
    if first_login.checks:
        async with open_fleet(servers, access):
            pass


async def _reconnect(fleet: Fleet, login: Callable[[Server], Awaitable[Remote | UserError]], log: Log) -> None:
    """Replace the connections that have broken. Raises UserError if such a server cannot be reached any more."""

    async def reconnect(remote: Remote) -> None:
        """Logs in again if the connection has died, and gives the remote the new connection."""
        if await remote.is_alive():
            return
        new = await login(remote.server)
        if isinstance(new, UserError):
            problem = f"was lost during the question, so this was not done: {new.problem}"
            raise UserError(new.where, problem, new.hint, exit_code=Exit.UNREACHABLE)
        remote.replace_connection(new.connection)
        log(f"{remote.server.name}: the connection broke during the question, and is made again")

    with waiting_for(server_lines(log), "servers", "a sign of life after the question"):
        await fleet.run_or_raise(reconnect)
