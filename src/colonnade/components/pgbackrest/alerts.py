"""Alerts of the backups: whether they are made, and whether they could be restored."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.pgbackrest.options import BackupOptions, backup_servers
from colonnade.components.shared.postgres.disk import reserve
from colonnade.model.layout import Layout
from colonnade.model.rules import AlertRule, Rule, Severity
from colonnade.model.site import Role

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
    series = f'colonnade_backup_newest_timestamp_seconds{{server=~"{keepers}"}}'
    newest = f"max({series})" if has_bucket else f"max by (server) ({series})"
    yield AlertRule(
        "BackupStorageDown",
        "max(colonnade_backup_storage_up) == 0",
        WARNING,
        "database",
        "the storage of the backups does not answer",
        f"New commits wait on the primary, {reserve(layout) / 1e9:.1f} GB at most. "
        f"The database can be restored to any moment until {ARCHIVED}.",
        for_="15m",
    )
    # Two in a row may fail because of a server that was off for a night.
    yield AlertRule(
        "BackupOverdue",
        # Each server that keeps backups makes its own. Those in a bucket are the same for all.
        f"time() - {newest} > 50 * 3600",
        WARNING,
        "database",
        "there is no new backup" + ("" if has_bucket else " on {{ $labels.server }}"),
        f"The last one is {SPAN} old; one is made each day.",
        for_="5m",
    )
    if len(layout.with_role(Role.DB)) > 1:
        # The canary commits every 5 min.
        yield AlertRule(
            "ArchiveBehind",
            "time() - max(colonnade_backup_archived_timestamp_seconds) > 1200",
            WARNING,
            "database",
            "the last commits are not archived",
            f"Nothing of the last {SPAN} can be restored.",
            for_="5m",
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
