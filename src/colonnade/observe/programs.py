"""Reads the workers, processes and jobs of apps from the app servers."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.observe.detached import ANSWER_SECONDS
from colonnade.onhost.lib.time_limit import wait_at_most
from colonnade.onhost.steps.app_programs import Program, list_programs
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet


@dataclass(frozen=True)
class Programs:
    apps: Sequence[App]
    listed: tuple[tuple[str, Program], ...] = ()
    """With their servers."""
    failures: tuple[UserError, ...] = ()
    """Of the servers that have a connection, and gave no list."""


async def read_programs(fleet: Fleet, servers: Iterable[str], apps: Sequence[App], patience: float) -> Programs:
    """Asks those of the named servers that the fleet has reached."""

    async def read_server(remote: Remote) -> list[Program]:
        try:
            return await wait_at_most(ask(remote, list_programs, [app.name for app in apps]), ANSWER_SECONDS * patience)
        except TimeoutError:
            problem = "does not list its workers, processes and jobs in time"
            raise UserError(remote.server.name, problem, "run the command again", exit_code=Exit.UNREACHABLE) from None

    answers, errors = await fleet.run_on(read_server, [name for name in servers if name in fleet.remotes])
    listed = tuple((server, program) for server, programs in answers.items() for program in programs)
    return Programs(apps, listed, tuple(errors.values()))
