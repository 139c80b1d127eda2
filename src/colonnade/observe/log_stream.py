"""The merged lines of many servers as they come. A server that is lost is reported, and asked again while following."""

from __future__ import annotations

import asyncio
import math
import shlex
from collections.abc import AsyncGenerator, Callable, Collection, Mapping, Sequence
from contextlib import AsyncExitStack, aclosing, suppress
from dataclasses import dataclass, field
from time import monotonic
from typing import NamedTuple

from colonnade.errors import UserError
from colonnade.model.site import Access, Server
from colonnade.observe.developer_logs import filter_options
from colonnade.observe.log_merge import LogMerge, merge_ending
from colonnade.observe.logs import Reader, options
from colonnade.onhost.lib.entry_filter import LogFilter
from colonnade.onhost.lib.log_lines import Line, parsed
from colonnade.onhost.lib.time_limit import wait_at_most
from colonnade.onhost.steps.search_journal import search_journal
from colonnade.remote import first_login
from colonnade.remote.agent import COMMAND, payload
from colonnade.remote.clock import Moment, server_time
from colonnade.remote.connection import KeyRemote, Remote, connect
from colonnade.remote.fleet import Fleet

# A line needs milliseconds from a daemon to here; servers whose clocks agree by chrony are in order within this.
PATIENCE = 0.5
# Seconds for which output waits for a login, beyond twice the time that the other logins took.
LATE_LOGIN = 1.0
# A server that boots is asked this often.
RETRY = 2.0
# Batches of lines that a stream reads ahead; beyond that the servers wait for the reader.
AHEAD = 10
# journalctl's word for units that have not written anything yet.
NOTHING = "No data available"


class Log(NamedTuple):
    """The journal of a server, or one of its log files."""

    server: str
    reader: Reader


class Connected(NamedTuple):
    """A server that has answered, and the query's times by its clock."""

    remote: Remote
    since: float | None
    until: float | None


Queue = asyncio.Queue[tuple[Log, list[Line] | None]]
"""None: the log has no more lines for now."""


@dataclass(frozen=True)
class LogQuery:
    """Which logs of which servers, and which of their lines. `log` reports servers that do not answer.

    A copy made by `replace` shares `cursors` and `failures`, so it goes on after the last line of this query.
    """

    readers: Mapping[str, Sequence[Reader]]
    """By server."""
    access: Access
    wanted: LogFilter
    lines: int | None
    since: Moment | None
    until: Moment | None
    log: Callable[[str], None]
    cursors: dict[Log, str] = field(default_factory=dict)
    failures: dict[str, UserError] = field(default_factory=dict)
    """By server: what was last reported."""

    def logs(self, server: str) -> list[Log]:
        return [Log(server, reader) for reader in self.readers[server]]

    async def log_in(self, server: Server, stack: AsyncExitStack) -> Connected | None:
        """Connects until the stack ends. Reports a failure, and returns None then."""
        try:
            remote = await stack.enter_async_context(connect(server, self.access))
            since, until = [None if it is None else await server_time(remote, it) for it in (self.since, self.until)]
        except UserError as error:
            self._report(server.name, error)
            return None
        if self.failures.pop(server.name, None):
            self.log(f"{server.name}: answers again")
        return Connected(remote, since, until)

    async def read(self, server: Connected, log: Log, *, follow: bool) -> AsyncGenerator[list[Line], None]:
        """Yields the log's lines after its last cursor, and reports a failure."""
        after = self.cursors.get(log, "")
        words = options(lines=self.lines, since=server.since, until=server.until, follow=follow, after=after)
        command, stdin, wanted = f"{log.reader.command} {shlex.join(words)}", b"", self.wanted
        if wanted and log.reader.has_messages and not follow:
            if isinstance(server.remote, KeyRemote):
                command += f" {shlex.join(filter_options(wanted))}"
            else:
                stdin = payload(search_journal, shlex.split(command), wanted.text, wanted.priority, wanted.statuses)
                command = COMMAND
        try:
            async with aclosing(server.remote.lines(command, stdin)) as batches:
                async for batch in batches:
                    lines = [line for raw in batch if (line := parsed(log.server, raw))]
                    if lines and lines[-1].cursor:
                        self.cursors[log] = lines[-1].cursor
                    yield lines
        except UserError as error:
            if NOTHING not in error.problem:
                self._report(log.server, error)

    def _report(self, server: str, error: UserError) -> None:
        """Records the server's failure, and logs it unless it is the same as last time."""
        if server not in self.failures or error.problem != self.failures[server].problem:
            self.log(f"{error.where}: {error.problem}")
        self.failures[server] = error


async def past_lines(
    query: LogQuery, servers: Mapping[str, Server], *, skips_late: bool = False
) -> AsyncGenerator[tuple[list[Line], float], None]:
    """Yields what the servers have logged so far, as `merge_ending` does. The time is infinite after a round's end.

    Servers whose logins are late get a second round, so that a lost server holds up no line of the others.
    A stream needs no such round: it connects to those servers anyway.
    """
    async with AsyncExitStack() as stack:
        logins = {asyncio.create_task(query.log_in(servers[name], stack)): name for name in query.readers}
        stack.push_async_callback(_cancel, logins)
        late = await _late_logins(logins)
        for is_late in (False,) if skips_late else (False, True):
            connected = [server for login in logins if (login in late) == is_late and (server := await login)]
            if is_late and connected:
                names = ", ".join(server.remote.server.name for server in connected)
                query.log(f"{names}: answered late, so these lines follow those of the other servers")
            # The site is checked while its logs are read, and before a line is shown.
            fleet = Fleet({server.remote.server.name: server.remote for server in connected})
            checked = asyncio.create_task(first_login.run_checks(fleet))
            stack.push_async_callback(_cancel, [checked])
            logs = ((server, log) for server in connected for log in query.logs(server.remote.server.name))
            sources = [query.read(server, log, follow=False) for server, log in logs]
            for source in sources:
                stack.push_async_callback(source.aclose)
            async for batch in merge_ending(sources):
                await checked
                yield batch
            await checked


async def _late_logins(logins: Collection[asyncio.Task[Connected | None]]) -> set[asyncio.Task[Connected | None]]:
    """Waits for the logins, and returns those that take much longer than the others."""
    pending, started, deadline = set(logins), monotonic(), math.inf
    while pending and (left := deadline - monotonic()) > 0:
        timeout = None if left == math.inf else left
        done, pending = await asyncio.wait(pending, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
        if any(login.result() for login in done):
            deadline = started + 2 * (monotonic() - started) + LATE_LOGIN
    return pending


async def new_lines(query: LogQuery, servers: Mapping[str, Server]) -> AsyncGenerator[Line, None]:
    """Follows the logs for ever, and yields their lines in order of time."""
    queue: Queue = asyncio.Queue(AHEAD)
    tasks = [asyncio.create_task(_follow_server(query, servers[name], queue)) for name in query.readers]
    try:
        merging = LogMerge((log for name in query.readers for log in query.logs(name)), PATIENCE)
        while True:
            await _take(queue, merging)
            for line in merging.ready(monotonic()):
                yield line
    finally:
        await _cancel(tasks)


async def _follow_server(query: LogQuery, server: Server, queue: Queue) -> None:
    """Puts the lines of the server's logs into the queue, and connects again after each end."""

    async def follow(connected: Connected, log: Log) -> None:
        async with aclosing(query.read(connected, log, follow=True)) as batches:
            async for lines in batches:
                await queue.put((log, lines))

    while True:
        async with AsyncExitStack() as stack:
            if connected := await query.log_in(server, stack):
                await asyncio.gather(*(follow(connected, log) for log in query.logs(server.name)))
        for log in query.logs(server.name):
            await queue.put((log, None))
        await asyncio.sleep(RETRY)


async def _take(queue: Queue, merging: LogMerge) -> None:
    """Moves what has arrived into the merge. It waits no longer than lines may be held back."""
    with suppress(TimeoutError):
        log, lines = await wait_at_most(queue.get(), PATIENCE if merging.waits else None)
        if lines is None:
            merging.end(log)
        for line in lines or ():
            merging.add(log, line, monotonic())


async def _cancel(tasks: Collection[asyncio.Task[object]]) -> None:
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
