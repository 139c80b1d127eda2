"""Keeps other commands away from a database that a restore has partly replaced."""

from __future__ import annotations

from colonnade.errors import UserError
from colonnade.model.recovery import UNFINISHED_RESTORE
from colonnade.model.site import Role, Site
from colonnade.remote.fleet import Fleet

READ = f"[ ! -e {UNFINISHED_RESTORE} ] || cat {UNFINISHED_RESTORE}"


async def mark_restore(databases: Fleet, command: str | None) -> None:
    """Mark a restore as unfinished, with the command that finishes it. None removes the mark."""
    change = f"cat >{UNFINISHED_RESTORE} && sync {UNFINISHED_RESTORE}" if command else f"rm -f {UNFINISHED_RESTORE}"
    problem = "the state of the restore cannot be recorded"
    await databases.require(f"{change} && sync /etc/colonnade", problem, stdin=(command or "").encode())


async def unfinished_restore(site: Site, fleet: Fleet) -> str | None:
    """Return the command that finishes an unfinished restore.

    Raises UserError if a database server that is connected does not say.
    """
    names = fleet.reached(site.with_role(Role.DB))
    commands = await fleet.require(READ, "does not say whether a restore is unfinished", names)
    return next((command.decode() for command in commands.values() if command), None)


async def require_no_restore(site: Site, fleet: Fleet) -> None:
    if command := await unfinished_restore(site, fleet):
        raise UserError(site.name, "a restore is unfinished; nothing was changed", command)
