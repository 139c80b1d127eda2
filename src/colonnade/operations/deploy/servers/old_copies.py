"""Names old copies: workers and processes that have been replaced, and keep their memory and connections."""

from __future__ import annotations

import re
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager, suppress
from time import monotonic

from colonnade.components.app.api import OldCopy, describe_old_copy, parse_old_copies
from colonnade.errors import UserError
from colonnade.onhost.lib.time_limit import wait_at_most
from colonnade.onhost.steps.background import instances
from colonnade.operations.deploy.servers.server_steps import QUICK, AppServers

# In the words of PostgreSQL, PgBouncer, Valkey, the kernel and the usual runtimes.
SHORTAGE = re.compile(
    r"too many (connections|clients)|connection slots|max_client_conn|max number of clients|"
    r"out of memory|MemoryError|allocate memory|oom-kill",
    re.IGNORECASE,
)
HEADING = "Old copies still hold memory and connections (to end them: colonnade restart --kill-old):"

Copies = Mapping[str, Sequence[OldCopy]]
"""By server."""


async def find_old_copies(servers: AppServers, process: str | None = None) -> Copies:
    """Returns the old copies of the app, or of one of its processes."""

    def is_chosen(copy: OldCopy) -> bool:
        return process is None or bool(instances(servers.app.name, process, [copy.unit]))

    outputs = await servers.list_old_copies()
    return {server: [*filter(is_chosen, parse_old_copies(output.decode()))] for server, output in outputs.items()}


def describe_copies(copies: Copies) -> list[str]:
    return [describe_old_copy(server, copy.unit, copy.since) for server in copies for copy in copies[server]]


@asynccontextmanager
async def naming_old_copies(all_servers: Sequence[AppServers]) -> AsyncIterator[None]:
    """Adds the copies that were finishing before the block began to an error that they may have caused.

    That is each error with a program's output, whatever it says: a program that is killed for its memory says nothing.
    """
    began = monotonic()
    try:
        yield
    except UserError as error:
        is_shortage, lines = bool(SHORTAGE.search(str(error))), []
        for servers in all_servers if error.detail or is_shortage else ():
            # A server that does not answer must not hide the error.
            with suppress(UserError, TimeoutError):
                seconds = int(monotonic() - began)
                copies = await wait_at_most(find_old_copies(servers), QUICK)
                older = {server: [copy for copy in copies[server] if copy.age >= seconds] for server in copies}
                lines += describe_copies(older)
        if lines:
            error.detail = "\n".join([*error.detail.splitlines(), HEADING, *(f"  {line}" for line in lines)])
        if lines and is_shortage:
            error.hint = "wait until the old copies below have ended, or run colonnade restart --kill-old"
        raise
