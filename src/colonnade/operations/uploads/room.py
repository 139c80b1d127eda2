"""Whether the databases' disks have room for the files that visitors may upload."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from colonnade.components.pgbackrest.api import backup_servers, has_own_backups
from colonnade.components.shared.postgres.psql import psql, with_values
from colonnade.components.uploads.api import uploads_settings
from colonnade.errors import UserError
from colonnade.model.actual import Actual
from colonnade.model.app import App
from colonnade.model.plan import Plan
from colonnade.model.scripts import shell_script, sql_script
from colonnade.model.site import Role, Site, apps_with_uploads
from colonnade.onhost.lib.sizes import format_size
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

GB = 2**30
COPIES = 3
"""With backups beside the files: the last one stays until the next is complete."""
DISK = shell_script("operations/uploads", "database-disk")


@dataclass(frozen=True)
class Room:
    """The free space on the disk of a database server."""

    free: int
    """Bytes, with those that uploaded files and their backups take already."""
    has_backups: bool


async def require_room_for_uploads(site: Site, fleet: Fleet, actual: Mapping[str, Actual], plan: Plan) -> None:
    """Raise UserError if a database server has no room for the uploaded files.

    Asks servers that are new, and all of them about a new size.
    """
    if not (names := servers_to_ask(site, actual, plan)):
        return
    databases = ",".join(app.uploads_database for app in apps_without_bucket(site))
    sizes = with_values(sql_script("operations/uploads", "database-sizes"), names=databases)

    keepers = {server.name for server in backup_servers(site)} if has_own_backups(site) else set()

    async def read(remote: Remote) -> Room:
        disk = await remote.require(DISK, "does not say how much room its disk has")
        free, *backups = map(int, disk.split())
        # A server without PostgreSQL has no files yet.
        used = (await remote.run(f"{psql('postgres')} || echo 0", sizes)).output
        has_backups = bool(backups) and remote.server.name in keepers
        return Room(free + int(used) + (sum(backups) if has_backups else 0), has_backups)

    require_room(site, await fleet.run_or_raise(read, names))


def apps_without_bucket(site: Site) -> tuple[App, ...]:
    return tuple(app for app in apps_with_uploads(site) if app.uploads and not app.uploads.bucket)


def servers_to_ask(site: Site, actual: Mapping[str, Actual], plan: Plan) -> Collection[str]:
    """Returns the database servers whose room for uploads must be checked: new ones, or all if a size changes."""
    apps = apps_without_bucket(site)
    sizes = {uploads_settings(app) for app in apps}
    is_new_size = any(change.action != "remove" and sizes & set(change.target.split()) for change in plan.changes)
    servers = [server.name for server in site.with_role(Role.DB) if server.name in actual] if apps else []
    return [name for name in servers if is_new_size or not actual[name].manifest["units"]]


def require_room(site: Site, room: Mapping[str, Room]) -> None:
    apps = apps_without_bucket(site)
    size = sum(app.uploads.size for app in apps if app.uploads)
    needed = {name: size * (COPIES if disk.has_backups else 1) for name, disk in room.items()}
    server = min(room, key=lambda name: room[name].free - needed[name] * GB)
    if (free := room[server].free) < needed[server] * GB:
        largest = max(apps, key=lambda app: app.uploads.size if app.uploads else 0).name
        files = "uploaded files and their backups" if room[server].has_backups else "uploaded files"
        problem = f"{files} may take {needed[server]} GB, and its disk has room for {format_size(free)}"
        elsewhere = "a bucket in [backups], " if room[server].has_backups else ""
        hint = f"a larger disk, {elsewhere}or a smaller size in uploads of {largest}"
        raise UserError(server, f"{problem}; nothing was changed", hint)
