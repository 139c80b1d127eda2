"""Alerts of the database: who leads, who follows how closely, and how full it is."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.patroni import corruption
from colonnade.components.patroni.configuration import ASYNCHRONOUS_LAG
from colonnade.components.shared.postgres.connections import budgets, database_connections
from colonnade.components.shared.postgres.disk import reserve
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.model.layout import Layout
from colonnade.model.rules import AlertRule, Rule, Severity, recent
from colonnade.model.site import Role

WARNING, CRITICAL, INFO = Severity.WARNING, Severity.CRITICAL, Severity.INFO


def alerts(layout: Layout) -> Iterable[Rule]:
    yield from _leader(layout)
    if len(layout.with_role(Role.DB)) > 1:
        yield from _followers(layout)
    yield corruption.ALERT
    yield from _upkeep()
    yield from _load(layout)


def _leader(layout: Layout) -> Iterable[Rule]:
    """Yields the alerts about the primary: none, two, a new one, or one without etcd."""
    yield AlertRule(
        "NoPrimary",
        "(sum(patroni_primary) or vector(0)) == 0",
        CRITICAL,
        "database",
        "the database has no primary",
        "No reachable PostgreSQL is primary: nothing can be written.",
        # A lost server is followed by another within 26 s, Patroni's floor, and a scrape shows that 20 s later.
        for_="1m",
    )
    yield AlertRule(
        "TwoPrimaries",
        f"sum{recent('patroni_primary')} > 1",
        CRITICAL,
        "database",
        "{{ $value }} PostgreSQL servers claim to be primary",
        "Only the one that holds the lease in etcd may be written to; the endpoints use no other.",
        for_="30s",
    )
    yield AlertRule(
        "PrimaryChanged",
        "patroni_primary == 1 and on (server) patroni_primary offset 5m == 0",
        INFO,
        "database",
        "{{ $labels.server }} became the primary",
        "{{ $labels.server }} has taken over within five minutes: a failover or a switchover.",
    )
    yield AlertRule(
        "FailsafeMode",
        "max(patroni_failsafe_mode_is_active) == 1",
        CRITICAL,
        "database",
        "the database runs without etcd",
        "The primary leads only because all replicas agree: one more loss and it must stop taking writes.",
        for_="40s",
    )


def _followers(layout: Layout) -> Iterable[Rule]:
    """Yields the alerts about replicas and replication."""
    if layout.site.option(PatroniOptions).durability != "none":
        yield AlertRule(
            "NoSynchronousStandby",
            "sum(patroni_sync_standby) + sum(patroni_quorum_standby) == 0",
            CRITICAL,
            "database",
            "no replica confirms writes",
            "A commit waits for a second server, and none is left to confirm it: writes hang, or are on one server.",
            for_="40s",
        )
        yield AlertRule(
            "WritesHang",
            # The length of the transaction, not of its wait: hence in three scrapes in a row.
            'max(pg_stat_activity_max_tx_duration{wait_event="SyncRep"}) > 10',
            CRITICAL,
            "database",
            "commits wait for a replica",
            "A transaction of {{ $value | humanizeDuration }} waits until a replica confirms its commit.",
            for_="40s",
        )
    yield AlertRule(
        "ReplicaNotStreaming",
        "patroni_replica == 1 and on (server) patroni_postgres_streaming == 0",
        WARNING,
        "database",
        "{{ $labels.server }} does not follow the primary",
        "Its PostgreSQL has not streamed for two minutes: it falls behind and cannot take over.",
        for_="2m",
    )
    yield AlertRule(
        "ReplicationLag",
        f"scalar(max(patroni_xlog_location)) - (patroni_xlog_replayed_location and on (server) patroni_replica == 1)"
        f" > {ASYNCHRONOUS_LAG}",
        WARNING,
        "database",
        "{{ $labels.server }} lags behind the primary",
        "It has {{ $value | humanize1024 }}B yet to replay: reads go elsewhere, and a failover takes longer.",
        for_="2m",
    )
    yield AlertRule(
        "SlotKeepsWal",
        f"max by (server, slot_name) (pg_replication_slots_pg_wal_lsn_diff) > {reserve(layout) // 2}",
        WARNING,
        "database",
        "the primary keeps much WAL for {{ $labels.slot_name }}",
        "{{ $value | humanize1024 }}B wait for it; at twice that the replica needs the archive or a new copy.",
        for_="5m",
    )


def _upkeep() -> Iterable[Rule]:
    """Yields the alerts about a paused Patroni and a pending restart."""
    yield AlertRule(
        "FailoverPaused",
        "max(patroni_is_paused) == 1",
        WARNING,
        "database",
        "Patroni is paused",
        "Automatic failover is off: a lost primary is not replaced.",
        for_="10m",
    )
    yield AlertRule(
        "RestartPending",
        "patroni_pending_restart == 1",
        WARNING,
        "database",
        "PostgreSQL on {{ $labels.server }} waits for a restart",
        "A changed setting requires a restart, which has been pending for 15 minutes.",
        for_="15m",
    )


def _load(layout: Layout) -> Iterable[Rule]:
    """Yields the alerts about connection limits."""
    limit = database_connections(layout)
    yield AlertRule(
        "DatabaseConnectionsFull",
        f"sum by (server) (pg_stat_activity_count) / {limit} > 0.8",
        WARNING,
        "database",
        "PostgreSQL on {{ $labels.server }} is near its connection limit",
        f"{{{{ $value | humanizePercentage }}}} of {limit} connections are in use.",
        for_="5m",
    )
    if layout.site.apps:
        yield _app_connections(layout)


def _app_connections(layout: Layout) -> AlertRule:
    """Returns the alert for an app that uses 90 % of its connections."""
    limits = {app.name: budgets(layout)[app.name].of_role for app in layout.site.apps}
    shares = (
        f'sum by (server, usename) (pg_stat_activity_count{{usename="{app}"}}) / {limit}'
        for app, limit in limits.items()
    )
    return AlertRule(
        "AppConnectionsFull",
        f"({' or '.join(shares)}) >= 0.9",
        WARNING,
        "database",
        "{{ $labels.usename }} is at its limit of connections on {{ $labels.server }}",
        "{{ $value | humanizePercentage }} are in use. `colonnade top` shows what holds them.",
        for_="1m",
    )
