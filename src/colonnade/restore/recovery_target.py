"""Which backup and which timeline lead to a moment. Pure.

After each restore PostgreSQL writes a new timeline. What was written before it on the old one stays in the archive.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from colonnade.backups.listing import Backup
from colonnade.components.pgbackrest.api import BackupOptions, backup_servers
from colonnade.errors import UserError
from colonnade.model.site import Site

AGAIN = timedelta(days=1)
"""Within this time a restore like one that failed is taken for its next attempt."""


@dataclass(frozen=True, slots=True)
class PastRestore:
    """One that has replaced the database. What was written between `to` and `at` is missing from then on."""

    at: datetime
    to: datetime
    timeline: int
    """The one that ended with it."""
    position: str
    """The end of that timeline in the WAL, as PostgreSQL writes it: `0/A000060`."""
    is_undo: bool = False
    is_finished: bool = True
    """Otherwise it failed, or still runs."""


@dataclass(frozen=True, slots=True)
class RecoveryTarget:
    repository: int
    """pgBackRest's number, from 1."""
    backup: Backup
    next_wal: str
    """First segment of the next backup; empty when there is none yet."""
    timeline: str
    kind: str
    """pgBackRest's --type: time or lsn."""
    value: str

    @property
    def options(self) -> tuple[str, ...]:
        """For `pgbackrest restore`."""
        return (
            f"--repo={self.repository}",
            f"--set={self.backup.label}",
            f"--target-timeline={self.timeline}",
            f"--type={self.kind}",
            f"--target={self.value}",
        )


def target_at(
    site: Site, backups: Sequence[Backup], restores: Iterable[PastRestore], moment: datetime
) -> RecoveryTarget:
    """The database as it was at this moment, also where a later restore has gone back behind it."""
    past = sorted(restores, key=lambda restore: restore.at)
    ended = next((restore.timeline for restore in past if restore.at > moment), None)
    backup = _newest_before(moment, backups, [restore for restore in past if restore.at <= moment])
    timeline = "latest" if ended is None else str(ended)
    text, next_wal = f"{moment:%Y-%m-%d %H:%M:%S.%f+00}", _next_wal(backup, moment, backups)
    return RecoveryTarget(_repository(site, backup), backup, next_wal, timeline, "time", text)


def restore_to_undo(site: Site, restores: Iterable[PastRestore]) -> PastRestore:
    """The last one; of several attempts the first, since the others began with half a database. UserError: none."""
    past = sorted(restores, key=lambda restore: restore.at)
    # An undoing that failed is tried again, not undone.
    while past and past[-1].is_undo and not past[-1].is_finished:
        past.pop()
    if not past:
        raise UserError(site.name, "the database was never restored", "colonnade restore --help")
    while len(past) > 1 and _is_next_attempt(past[-2], past[-1]):
        past.pop()
    return past[-1]


def _is_next_attempt(first: PastRestore, second: PastRestore) -> bool:
    return not first.is_finished and first.is_undo == second.is_undo and second.at - first.at < AGAIN


def target_before(
    site: Site, backups: Sequence[Backup], restores: Iterable[PastRestore], last: PastRestore
) -> RecoveryTarget:
    """The last commit before this restore."""
    backup = _newest_before(last.at, backups, [restore for restore in restores if restore.at < last.at])
    next_wal = _next_wal(backup, last.at, backups)
    return RecoveryTarget(_repository(site, backup), backup, next_wal, str(last.timeline), "lsn", last.position)


def _newest_before(moment: datetime, backups: Sequence[Backup], restores: Iterable[PastRestore]) -> Backup:
    """Not one of what an earlier restore has left behind."""
    fitting = [
        backup
        for backup in backups
        if backup.end <= moment and not any(restore.to < backup.end <= restore.at for restore in restores)
    ]
    if not fitting:
        raise UserError("", f"no backup leads to {moment:%Y-%m-%d %H:%M:%S} UTC", "colonnade backup list")
    return max(fitting, key=lambda backup: backup.end)


def _next_wal(backup: Backup, moment: datetime, backups: Sequence[Backup]) -> str:
    later = [other for other in backups if other.server == backup.server and other.end > moment]
    return min(later, key=lambda other: other.end).first_wal if later else ""


def _repository(site: Site, backup: Backup) -> int:
    """The number under which every database server knows it."""
    if site.option(BackupOptions).bucket:
        return 1
    return 1 + [server.name for server in backup_servers(site)].index(backup.server)
