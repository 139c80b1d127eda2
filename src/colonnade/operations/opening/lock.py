"""The site's lock: held on a majority of the etcd servers for as long as the connections live.

A dead runner's connections end, and with them the lock: nothing is left to clean up by hand.
"""

from __future__ import annotations

import getpass
import json
import os
import socket
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from datetime import UTC, datetime
from functools import partial

from colonnade.errors import Exit, UserError
from colonnade.model.postgres import RECORD, require_supported
from colonnade.model.site import Role, Site
from colonnade.model.vault import Vault
from colonnade.observe.standby import require_serving
from colonnade.onhost.lock import Holder, hold_lock
from colonnade.operations.opening.secrets_revision import require_newest
from colonnade.operations.opening.unfinished_restore import require_no_restore
from colonnade.remote.agent import COMMAND, agent_error, opening, request_line
from colonnade.remote.connection import Process, Remote
from colonnade.remote.fleet import Fleet

# They start no database and run no migration.
DURING_RESTORE = ("restore", "maintenance", "drain", "undrain")
# They need no primary and no app.
ON_STANDBY = ("apply", "patch", "stand-by", "take-over", "take-over --rehearse")


def holder(verb: str) -> str:
    """Describe who takes the lock, for what and when, for the next operator in line."""
    since = datetime.now(UTC).strftime("%Y-%m-%d %H:%M:%S UTC")
    return f"{getpass.getuser()}@{socket.gethostname()} (process {os.getpid()}), {verb}, since {since}"


@asynccontextmanager
async def site_lock(site: Site, vault: Vault, fleet: Fleet, verb: str, wait: float = 0) -> AsyncIterator[None]:
    """Hold the lock, and then check that the site may be changed.

    Until now another operator may have rotated the secrets, begun a restore, or let the partner take over.
    """
    async with majority_lock(site, fleet, verb, wait):
        if site.partner and verb not in ON_STANDBY:
            await require_serving(fleet)
        await require_newest(site, vault, fleet)
        await require_supported_postgres(fleet)
        if verb not in DURING_RESTORE:
            await require_no_restore(site, fleet)
        yield


async def require_supported_postgres(fleet: Fleet) -> None:
    """Raise UserError if a server that answers records a version of PostgreSQL that this release cannot run."""
    answers, _ = await fleet.run_on(lambda remote: remote.run(f"cat {RECORD}"))
    require_supported({name: answer.text.strip() for name, answer in answers.items() if not answer.status})


@asynccontextmanager
async def majority_lock(site: Site, fleet: Fleet, verb: str, wait: float = 0) -> AsyncIterator[None]:
    """Hold the lock on a majority of the etcd servers.

    If it is taken, raises UserError with exit code 5 that names the holder.
    """
    voters = site.with_role(Role.ETCD)
    async with AsyncExitStack() as stack:
        # One whose connection was lost meanwhile has no voice; the majority decides.
        agents, _ = await fleet.run_on(partial(_start, stack), fleet.reached(voters))

        async def take(remote: Remote) -> Holder:
            return await _take(remote, agents[remote.server.name], holder(verb), wait)

        # One after the other: of two who come at once one gets the first, and with it the others.
        answers: list[Holder] = []
        errors: list[UserError] = []
        for name in agents:
            answered, failed = await fleet.run_on(take, [name])
            answers += answered.values()
            errors += failed.values()
        others = [answer["holder"] for answer in answers if not answer["held"]]
        if others:
            hint = "wait until it is done; if its connection was lost, the lock ends within two minutes"
            raise UserError(site.name, f"locked by {others[0]}", hint, exit_code=Exit.LOCKED)
        if len(answers) <= len(voters) // 2:
            raise UserError(
                site.name,
                f"the lock needs a majority of {', '.join(v.name for v in voters)}; {len(answers)} answered",
                "bring one of them back first",
                exit_code=Exit.UNREACHABLE,
                detail="\n".join(str(error) for error in errors),
            )
        yield


async def _start(stack: AsyncExitStack, remote: Remote) -> Process:
    process = await stack.enter_async_context(remote.connection.create_process(remote.command(COMMAND), encoding=None))
    process.stdin.write(opening(remote))
    stack.callback(process.stdin.write_eof)
    return process


async def _take(remote: Remote, agent: Process, who: str, wait: float) -> Holder:
    agent.stdin.write(request_line(remote, hold_lock, who, wait))
    if not (line := await agent.stdout.readline()):
        raise agent_error(remote, "lock", await agent.stderr.read())
    answer: Holder = json.loads(line)
    return answer
