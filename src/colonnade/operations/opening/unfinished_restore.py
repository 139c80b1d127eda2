"""Keeps other commands away from a database that a restore has partly replaced."""

from __future__ import annotations

from colonnade.errors import UserError
from colonnade.model.recovery import UNFINISHED_RESTORE
from colonnade.model.site import Role, Site
from colonnade.onhost.steps.unfinished import write_mark
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet


def app_restore_mark(app: str) -> str:
    """Returns the mark of a restore of one app. It keeps no command away, and `maintenance off` removes it."""
    return f"{UNFINISHED_RESTORE}-of-{app}"


async def mark_restore(databases: Fleet, command: str | None, mark: str = UNFINISHED_RESTORE) -> None:
    """Mark a restore as unfinished, with the command that finishes it. None removes the mark."""
    problem = "the state of the restore cannot be recorded"
    await databases.run_or_raise(lambda remote: ask(remote, write_mark, mark, command, problem))


async def unfinished_restore(site: Site, fleet: Fleet, mark: str = UNFINISHED_RESTORE) -> str | None:
    """Return the command that finishes an unfinished restore.

    Raises UserError if a database server that is connected does not say.
    """
    names = fleet.reached(site.with_role(Role.DB))
    commands = await fleet.require(
        f"[ ! -e {mark} ] || cat {mark}", "does not say whether a restore is unfinished", names
    )
    return next((command.decode().strip() for command in commands.values() if command), None)


async def require_no_restore(site: Site, fleet: Fleet) -> None:
    if command := await unfinished_restore(site, fleet):
        raise UserError(site.name, "a restore is unfinished; nothing was changed", command)
