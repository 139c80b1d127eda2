"""Alerts of the backups: whether they are made, and whether they could be restored."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.pgbackrest.options import BackupOptions, backup_servers
from colonnade.components.shared.postgres.disk import reserve
from colonnade.model.layout import Layout
from colonnade.model.rules import AlertRule, Rule, Severity
from colonnade.model.site import Role
from colonnade.onhost.lib.sizes import format_size

WARNING, CRITICAL = Severity.WARNING, Severity.CRITICAL
ARCHIVED = (
    '{{ with query "max(last_over_time(colonnade_backup_archived_timestamp_seconds[1d]))" }}'
    "{{ . | first | value | humanizeTimestamp }}{{ end }}"
)
SPAN = "{{ $value | humanizeDuration }}"


def alerts(layout: Layout) -> Iterable[Rule]:
    if not backup_servers(layout.site):
        return
    has_bucket = layout.site.option(BackupOptions).bucket is not None
    keepers = "|".join(server.name for server in backup_servers(layout.site))
    # Each server that keeps backups has its own. Those in a bucket are the same for all.
    each, on_server = ("max", "") if has_bucket else ("max by (server) ", " on {{ $labels.server }}")

    def metric(name: str) -> str:
        return f'colonnade_backup_{name}{{server=~"{keepers}"}}'

    yield AlertRule(
        "BackupStorageDown",
        f"{each}({metric('storage_up')}) == 0",
        WARNING,
        "database",
        f"the storage of the backups{on_server} does not answer",
        f"While no storage answers, new commits wait on the primary, {format_size(reserve(layout))} at most. "
        f"The database can be restored to any moment until {ARCHIVED}.",
        for_="15m",
    )
    # Two in a row may fail because of a server that was off for a night.
    yield AlertRule(
        "BackupOverdue",
        f"time() - {each}({metric('newest_timestamp_seconds')}) > 50 * 3600",
        WARNING,
        "database",
        f"there is no new backup{on_server}",
        f"The last one is {SPAN} old; one is made each day.",
        for_="5m",
    )
    yield AlertRule(
        "BackupFailed",
        f"{each}({metric('failed')}) == 1",
        WARNING,
        "database",
        f"the last backup{on_server} failed",
        "It had no room, could not write to the storage, or found a corrupt page on every member.",
        for_="10m",
    )
    yield AlertRule(
        "BackupsPruned",
        f"time() - max by (server) ({metric('pruned_timestamp_seconds')}) < 86400",
        WARNING,
        "database",
        "{{ $labels.server }} deletes backups for lack of room",
        f"The database cannot go back as far as `days` says. It last deleted some {SPAN} ago.",
        for_="1m",
    )
    behind = f"time() - {each}({metric('archived_timestamp_seconds')}) > 1200"
    # With replicas the hang detector commits every 5 min. A single server that is idle has nothing to archive.
    if len(layout.with_role(Role.DB)) == 1:
        behind += f" and on () {metric('wal_waits')} == 1"
    yield AlertRule(
        "ArchiveBehind",
        behind,
        WARNING,
        "database",
        f"the last commits are not archived{on_server}",
        f"Nothing of the last {SPAN} can be restored from there.",
        # Longer than between two runs of `watch`.
        for_="10m",
    )
    fails = "increase(pg_stat_archiver_failed_count[5m]) > 0 and increase(pg_stat_archiver_archived_count[5m]) == 0"
    yield AlertRule(
        "ArchiveRefusesWal",
        f"max({metric('other_history')} == 1 or {fails} unless on () max({metric('storage_up')}) == 0)",
        CRITICAL,
        "database",
        "the archive refuses the primary's WAL",
        # For `archive-push-queue-max`, pgBackRest 2.55 counts only the refused segment. PostgreSQL keeps all after it.
        "New commits cannot be restored, and no backup succeeds. WAL fills the primary's disk meanwhile, by 23 GB "
        "a day or more on a site with steady writes. A server may have been reset to a snapshot.",
        for_="10m",
    )
    found = f"time() - {metric('gap_timestamp_seconds')}"
    gap = f"{found} < 3600"
    if not has_bucket:
        # A keeper that was off has a gap until its next backup, and meanwhile the other keeper has that WAL.
        gap += f" and on () max({found}) < 3600 or min_over_time({metric('gap')}[1h]) == 1"
    yield AlertRule(
        "ArchiveGap",
        f"{each}({gap})",
        WARNING,
        "database",
        f"WAL is missing in the archive{on_server}",
        "From there the database cannot be restored to a time between the gap and the next good backup.",
        for_="1m",
    )
    yield AlertRule(
        "RecoveryGrows",
        "colonnade_backup_recovery_seconds > 600 and"
        " colonnade_backup_recovery_seconds > 2 * min_over_time(colonnade_backup_recovery_seconds[14d])",
        WARNING,
        "database",
        "restoring the database takes twice as long as two weeks ago",
        f"The last test of a backup took {SPAN} until the database answered.",
        for_="5m",
    )
    yield AlertRule(
        "BackupNotRestorable",
        "min(colonnade_backup_verified) == 0",
        CRITICAL,
        "database",
        "a backup could not be restored",
        "A server restores the newest backup each week and checks it. The last time it failed.",
        for_="5m",
    )
