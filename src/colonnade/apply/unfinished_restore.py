"""Keeps other commands away from a database that a restore has partly replaced."""

from __future__ import annotations

from colonnade.errors import UserError
from colonnade.model.recovery import UNFINISHED_RESTORE
from colonnade.model.site import Role, Site
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

READ = f"[ ! -e {UNFINISHED_RESTORE} ] || cat {UNFINISHED_RESTORE}"


async def mark_restore(databases: Fleet, command: str | None) -> None:
    """With the command that finishes it; None once it is finished."""
    change = f"cat >{UNFINISHED_RESTORE} && sync {UNFINISHED_RESTORE}" if command else f"rm -f {UNFINISHED_RESTORE}"

    async def mark(remote: Remote) -> None:
        problem = "the state of the restore cannot be recorded"
        await remote.require(f"{change} && sync /etc/colonnade", problem, (command or "").encode())

    await databases.run_or_raise(mark)


async def unfinished_restore(site: Site, fleet: Fleet) -> str | None:
    """The command that finishes it. UserError if a database server that is connected does not say."""

    async def read(remote: Remote) -> bytes:
        return await remote.require(READ, "does not say whether a restore is unfinished")

    names = [server.name for server in site.with_role(Role.DB) if server.name in fleet.remotes]
    return next((text.decode() for text in (await fleet.run_or_raise(read, names)).values() if text), None)


async def require_no_restore(site: Site, fleet: Fleet) -> None:
    if command := await unfinished_restore(site, fleet):
        raise UserError(site.name, "a restore is unfinished; nothing was changed", command)
