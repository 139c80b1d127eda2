"""Keeps other commands away from a database that a restore has partly replaced."""

from __future__ import annotations

from typing import Literal

from colonnade.errors import UserError
from colonnade.model.recovery import UNFINISHED_RESTORE
from colonnade.model.site import Role, Site
from colonnade.remote.fleet import Fleet
from colonnade.remote.marks import marked_servers, set_mark

Switch = Literal["page", "pause"]


def note_path(switch: Switch, app: str) -> str:
    """Returns the note by which a restore knows that an app's maintenance page or pause is its own.

    A note is on the server that has the page or the pause, so it stays true while that server is away.
    """
    return f"/etc/colonnade/restore-owns-{switch}-of-{app}"


def app_restore_mark(app: str) -> str:
    """Returns the mark of a restore of one app. It keeps no command away, and `maintenance off` removes it."""
    return f"{UNFINISHED_RESTORE}-of-{app}"


async def mark_restore(databases: Fleet, command: str | None, mark: str = UNFINISHED_RESTORE) -> None:
    """Mark a restore as unfinished, with the command that finishes it. None removes the mark."""
    await set_mark(databases, mark, command, "the state of the restore cannot be recorded")


async def unfinished_restore(site: Site, fleet: Fleet, mark: str = UNFINISHED_RESTORE) -> str | None:
    """Return the command that finishes an unfinished restore.

    Raises UserError if a database server that is connected does not say.
    """
    names = fleet.reached(site.with_role(Role.DB))
    commands = await marked_servers(fleet, mark, "does not say whether a restore is unfinished", names)
    return next(filter(None, commands.values()), None)


async def require_no_restore(site: Site, fleet: Fleet) -> None:
    if command := await unfinished_restore(site, fleet):
        raise UserError(site.name, "a restore is unfinished; nothing was changed", command)
