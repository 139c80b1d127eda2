"""Lists, makes and verifies backups of the database. Each raises UserError for a site without backups."""

from __future__ import annotations

from datetime import datetime

from colonnade.backups.listing import Backup, read_backups, read_continuous_since
from colonnade.components.pgbackrest.api import ROOT, backup_servers
from colonnade.errors import UserError
from colonnade.model.site import Role, Server, Site
from colonnade.operations.database_servers import find_replica
from colonnade.operations.session import Session
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import open_fleet


async def list_backups(session: Session) -> tuple[tuple[Backup, ...], datetime | None]:
    """The backups, and since when no WAL is missing."""
    async with open_fleet(_keepers(session.site), session.site.access) as fleet:
        backups = await read_backups(session.site, fleet)
        return backups, await read_continuous_since(fleet) if backups else None


async def back_up(session: Session) -> None:
    """On each server that keeps backups. The first error is raised once all have had their turn."""

    async def back_up_on(remote: Remote) -> None:
        if (await remote.run("systemctl start colonnade-backup.service")).status:
            journal = await remote.run("journalctl -u colonnade-backup -o cat -n 5 --no-pager")
            raise UserError(remote.server.name, "the backup failed", detail=journal.text)
        session.log(f"{remote.server.name}: done")

    async with open_fleet(_keepers(session.site), session.site.access) as fleet:
        # One after the other: each locks the server that it reads from.
        errors = dict(fleet.failures)
        for name in fleet.remotes:
            errors |= (await fleet.run_on(back_up_on, [name]))[1]
        for error in errors.values():
            raise error


async def verify_backup(session: Session) -> str:
    """Restores the newest backup beside the database and checks it. Returns a line that says how long that took."""
    _keepers(session.site)
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        replica = await find_replica(session, fleet)
        session.log(f"on {replica.server.name}")
        output = await replica.require(f"{ROOT}/verify now", "the newest backup cannot be restored", hint="")
    return output.decode().strip().splitlines()[-1]


def _keepers(site: Site) -> tuple[Server, ...]:
    if not (keepers := backup_servers(site)):
        raise UserError("backups", "this site has no backups", "add [backups] with days = 14 to the spec, and apply")
    return keepers
