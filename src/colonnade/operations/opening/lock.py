"""Holds the site's lock on a majority of the etcd servers, for as long as the connections live.

A dead runner's connections end, and with them the lock: nothing is left to clean up by hand.
"""

from __future__ import annotations

import asyncio
import math
import os
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from datetime import UTC, datetime

from colonnade.errors import Exit, UserError
from colonnade.model.progress import Log, silent
from colonnade.model.site import Site
from colonnade.model.vault import Vault
from colonnade.observe.standby import require_serving
from colonnade.operations.commands import May, find_command
from colonnade.operations.opening.lock_holders import LockHolders
from colonnade.operations.opening.secrets_revision import require_newest
from colonnade.operations.opening.unfinished_restore import require_no_restore
from colonnade.remote.fleet import Fleet
from colonnade.remote.questions import after_each_question, is_asking
from colonnade.remote.waiting import Wait, wait_for_all
from colonnade.spec.secrets.operator_key import own_name

# Seconds from the loss of the lock until its command is stopped. A command whose own connections have ended too fails
# sooner, and says more exactly what is left to do.
GRACE_SECONDS = 10.0
POLL_SECONDS = 0.5


def holder(verb: str) -> str:
    """Describe who takes the lock, for what and when, for the next operator in line."""
    since = datetime.now(UTC).strftime("%Y-%m-%d %H:%M:%S UTC")
    return f"{own_name()} (process {os.getpid()}), {verb}, since {since}"


@asynccontextmanager
async def site_lock(
    site: Site, vault: Vault, fleet: Fleet, verb: str, wait: float = 0, *, log: Log = silent, stops: bool = True
) -> AsyncIterator[None]:
    """Hold the lock, and then check that the site may be changed.

    Until now another operator may have rotated the secrets, begun a restore, or let the partner take over.
    """
    _, may = find_command(verb.split())
    async with majority_lock(site, fleet, verb, wait, log=log, stops=stops):
        if site.partner and May.ON_STANDBY not in may:
            await require_serving(fleet)
        checks = [require_newest(site, vault, fleet)]
        await wait_for_all(checks if May.DURING_RESTORE in may else [*checks, require_no_restore(site, fleet)])
        yield


@asynccontextmanager
async def majority_lock(
    site: Site, fleet: Fleet, verb: str, wait: float = 0, *, log: Log = silent, stops: bool = True
) -> AsyncIterator[None]:
    """Hold the lock on a majority of the etcd servers.

    If it is taken, raises UserError with exit code 5 that names the holder. A lock that is lost during a question is
    taken again. Any other loss is logged, and ends the block as Ctrl-C does, with a UserError; without `stops` the
    block goes on.
    """
    async with AsyncExitStack() as stack:
        holders = LockHolders(site, fleet, holder(verb), stack)
        await holders.take(wait)
        command = asyncio.current_task() if stops else None
        watch = asyncio.create_task(_watch(holders, log, command))
        try:
            with after_each_question(holders.take_again):
                yield
        finally:
            if not watch.cancel() and command and not watch.cancelled():
                command.uncancel()
                problem = (
                    f"the connection was lost to {', '.join(holders.lost)}, and with it the lock; {verb} has stopped"
                )
                raise UserError(site.name, problem, "run the command again", exit_code=Exit.UNREACHABLE) from None


async def _watch(holders: LockHolders, log: Log, command: asyncio.Task[object] | None) -> None:
    """Wait until the lock is lost outside a question, say so, and cancel the command."""
    wait = Wait(math.inf, POLL_SECONDS)
    while True:
        while holders.has_majority or is_asking():
            await wait.pause()
        log(f"warning: the lock of {holders.site.name} has ended with the connection to {', '.join(holders.lost)}")
        if not command:
            return
        await Wait(math.inf, GRACE_SECONDS).pause()
        if not (holders.has_majority or is_asking()):
            command.cancel()
            return
