"""Alerts for what keeps vacuum from its work: old transactions, and transaction IDs that run out."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.components.shared.postgres.settings import settings
from colonnade.model.layout import Layout
from colonnade.model.rules import AlertRule, Rule, Severity

HOUR = 3600
# PostgreSQL refuses writes 3 million IDs before 2^31.
LAST_ID = (1 << 31) - 3_000_000
# Both are counts: the exporter's names are wrong.
ID_AGE = 'max by (datname) ({__name__=~"pg_database_wraparound_age_dat(frozenxid|minmxid)_seconds"})'
FREEZE_AGES = ("autovacuum_freeze_max_age", "autovacuum_multixact_freeze_max_age")


def alerts(layout: Layout) -> Iterable[Rule]:
    yield AlertRule(
        "TransactionOld",
        # Vacuum itself may run for hours, and holds nothing back.
        f'max by (server, datname) (pg_stat_activity_max_tx_duration{{backend_type="client backend"}}) > {HOUR}',
        Severity.WARNING,
        "database",
        "a transaction in {{ $labels.datname }} on {{ $labels.server }} has been open for over an hour",
        "It began {{ $value | humanizeDuration }} ago. Vacuum cannot remove the rows that it may still read.",
        for_="1m",
    )
    yield AlertRule(
        "PreparedTransactionOld",
        f"max by (datname) (pg_prepared_xacts_oldest_seconds) > {HOUR}",
        Severity.WARNING,
        "database",
        "a prepared transaction in {{ $labels.datname }} has waited for over an hour",
        "It was prepared {{ $value | humanizeDuration }} ago. It keeps its locks, and vacuum removes no newer row.",
        for_="1m",
    )
    for severity, age in zip((Severity.WARNING, Severity.CRITICAL), wraparound_limits(layout), strict=True):
        yield AlertRule(
            "WraparoundNear",
            f"{ID_AGE} > {age}",
            severity,
            "database",
            "the database {{ $labels.datname }} is running out of transaction IDs",
            "{{ $value | humanize }} IDs are in use. At 2.1G PostgreSQL refuses all writes.",
            for_="5m",
        )


def wraparound_limits(layout: Layout) -> tuple[int, int]:
    """Returns the ages for the warning and the critical alert. Both lie above the age at which autovacuum freezes."""
    own = {name.lower(): value for name, value in layout.site.option(PatroniOptions).settings.items()}
    freezes_at = max(int(settings()[name].number(own.get(name, 0)) or 0) for name in FREEZE_AGES)
    warning = max(500_000_000, freezes_at + 100_000_000)
    return warning, max(1_000_000_000, warning + (LAST_ID - warning) // 4)
