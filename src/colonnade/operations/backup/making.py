"""Makes a backup on the servers that keep backups, and looks at what has come of it."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from colonnade.components.pgbackrest.api import FULL_DUE, BackupOptions
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.errors import UserError
from colonnade.model.progress import server_lines
from colonnade.model.site import Site
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.programs.pgbackrest.keeper import NEW_ARCHIVE, OTHER_HISTORY
from colonnade.operations.backup.listing import Backup, read_all_backups
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import waiting_for

START = "systemctl start colonnade-backup.service"
STATE = "systemctl is-active colonnade-backup.service"
WATCH = "systemctl start colonnade-backup-watch.service"
JOURNAL = "journalctl -I -u colonnade-backup -o cat -n 10 --no-pager"
REPAIR = "repair that server as the runbook DatabaseCorrupt says, then colonnade backup now"


async def make_backups(site: Site, fleet: Fleet, log: Callable[[str], None], *, full: bool) -> None:
    """Lets each server of the fleet have its turn. Then it raises the first error, after it has logged the others."""
    bucket = site.option(BackupOptions).bucket
    made: list[Backup] = []

    async def back_up(remote: Remote) -> None:
        """Makes a backup on the server and adds it to `made`. Tries again if a backup that was running gave none."""
        name = remote.server.name
        was_running = (await remote.run(STATE)).text.strip() == "activating"
        with waiting_for(server_lines(log), name, "the backup"):
            new, journal = await _new_backups(site, remote, full=full)
            # The start has only joined a run whose backup was listed already.
            if was_running and not new and journal is None:
                new, journal = await _new_backups(site, remote, full=full)
        made.extend(new)
        # With a bucket, the replicas leave the backup to the primary's server.
        if bucket and not new and journal is None:
            return
        check_result(name, new, journal, full=full)
        log(f"{name}: done, a {new[-1].type} backup of {format_size(new[-1].size)}")

    # One after the other: each locks the server that it reads from.
    errors: list[UserError] = []
    for name in fleet.remotes:
        errors += (await fleet.run_on(back_up, [name]))[1].values()
    if (bucket and made) or any(error.hint == NEW_ARCHIVE for error in errors):
        # A server that has failed, or had its turn before the primary, would report the old state for five minutes.
        await fleet.run_on(lambda remote: remote.run(WATCH))
    errors += fleet.failures.values()
    for error in errors[1:]:
        log(f"error: {error}")
    if errors:
        raise errors[0]
    if not made:
        raise UserError(site.name, "no backup was made: no database server is the primary", "colonnade status")


async def _new_backups(site: Site, remote: Remote, *, full: bool) -> tuple[list[Backup], str | None]:
    """Runs the unit. Returns the backups that have appeared, and the end of its journal if it has failed."""
    alone = Fleet({remote.server.name: remote})
    before = {backup.label for backup in await read_all_backups(site, alone)}
    journal = await _run_unit(remote, full=full)
    return [backup for backup in await read_all_backups(site, alone) if backup.label not in before], journal


async def _run_unit(remote: Remote, *, full: bool) -> str | None:
    """Returns the end of the unit's journal if the unit has failed."""
    if full:
        await remote.require(f"{AS_POSTGRES} touch {FULL_DUE}", "a full backup cannot be requested")
    status = (await remote.run(START)).status
    if full:
        await remote.run(f"rm -f {FULL_DUE}")
    return (await remote.run(JOURNAL)).text if status else None


def check_result(server: str, new: Sequence[Backup], journal: str | None, *, full: bool) -> None:
    """Raises UserError unless the unit has succeeded and its new backups are what was asked for."""
    if damage := "; ".join(backup.damage for backup in new if backup.corrupt):
        if not new[-1].corrupt:
            raise UserError(server, f"the backup failed: {damage}. Its repetition from another member is good", REPAIR)
        raise UserError(
            server, f"the backup failed: {damage}. There is no new good backup", REPAIR, detail=journal or ""
        )
    if journal and OTHER_HISTORY in journal:
        raise UserError(server, f"the backup failed: {OTHER_HISTORY}, as after a reset to a snapshot", NEW_ARCHIVE)
    if journal is not None:
        raise UserError(server, "the backup failed", detail=journal)
    if not new:
        raise UserError(server, "the repository has no new backup", "colonnade logs -u colonnade-backup")
    if full and all(backup.type != "full" for backup in new):
        hint = "another backup was running: run the command again"
        raise UserError(server, "the new backup is not a full one", hint)
