"""Reads the commands of `exec --detach` from the app servers."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass
from typing import TypeVar

from colonnade.errors import Exit, UserError
from colonnade.model.probe import Readings, Status
from colonnade.model.site import Role, Site
from colonnade.onhost.lib.time_limit import wait_at_most
from colonnade.onhost.steps.detached import Detached, list_detached
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

T = TypeVar("T")
ANSWER_SECONDS = 10.0


@dataclass(frozen=True)
class DetachedCommands:
    commands: tuple[tuple[str, Detached], ...] = ()
    """With their servers."""
    failures: tuple[UserError, ...] = ()
    """Of the servers that have a connection, and gave no list."""

    @property
    def running(self) -> list[tuple[str, Detached]]:
        """Returns (server, command) for the commands that still run."""
        return [(server, command) for server, command in self.commands if command["state"] == "running"]


async def read_detached(fleet: Fleet, servers: Iterable[str], patience: float = 1.0) -> DetachedCommands:
    late = "does not say in time which detached commands it runs"
    return DetachedCommands(
        *await read_lists(fleet, servers, lambda remote: ask(remote, list_detached), patience, late)
    )


async def read_lists(
    fleet: Fleet, servers: Iterable[str], question: Callable[[Remote], Awaitable[list[T]]], patience: float, late: str
) -> tuple[tuple[tuple[str, T], ...], tuple[UserError, ...]]:
    """Asks those of the named servers that the fleet has reached. Returns each item with its server, and the errors."""

    async def read_server(remote: Remote) -> list[T]:
        try:
            return await wait_at_most(question(remote), ANSWER_SECONDS * patience)
        except TimeoutError:
            raise UserError(remote.server.name, late, "run the command again", exit_code=Exit.UNREACHABLE) from None

    answers, errors = await fleet.run_on(read_server, [name for name in servers if name in fleet.remotes])
    return tuple((server, item) for server, items in answers.items() for item in items), tuple(errors.values())


def answering_app_servers(site: Site, readings: Readings) -> list[str]:
    """Returns the app servers that have answered a probe: `status` must not wait twice for a server that hangs."""
    names = (server.name for server in site.with_role(Role.APP))
    return [name for name in names if any(reading.status is not Status.UNKNOWN for reading in readings[name])]
