"""Defines the alerts of each app's Valkey: its primary, its replicas, its memory and its queues."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.model.layout import Layout
from colonnade.model.rules import AlertRule, Rule, Severity, recent

PRIMARIES = 'redis_instance_info{role="master"}'
# Seconds. With the alert's delay, all workers of a queue may be busy with long tasks for ten minutes.
STALLED = 480


def alerts(layout: Layout) -> Iterable[Rule]:
    # A site with one app needs no name for its cache.
    of = " of {{ $labels.app }}" if len(layout.site.apps) > 1 else ""
    yield from _leader([app.name for app in layout.site.apps], of)
    yield AlertRule(
        "CacheReplicaAlone",
        "redis_master_link_up == 0",
        Severity.WARNING,
        "cache",
        f"Valkey{of} on {{{{ $labels.server }}}} does not follow its primary",
        "Its link has been down for two minutes: its data is becoming stale.",
        for_="2m",
    )
    yield AlertRule(
        "CacheFull",
        "redis_memory_used_bytes / (redis_memory_max_bytes > 0) > 0.9",
        Severity.WARNING,
        "cache",
        f"Valkey{of} on {{{{ $labels.server }}}} is nearly full",
        "{{ $value | humanizePercentage }} of its memory is used. Next it refuses writes, or drops keys by its policy.",
        for_="10m",
    )
    stalled = f"colonnade_queue_stalled_seconds > {STALLED} and on (server, app) {PRIMARIES}"
    yield AlertRule(
        "QueueStuck",
        f"max by (app, queue) ({stalled}) unless on (app) colonnade_app_paused == 1",
        Severity.WARNING,
        "cache",
        "no task has left the queue {{ $labels.queue }} of {{ $labels.app }}: its processes are all busy, or stuck",
        "Tasks wait there, and none has left for {{ $value | humanizeDuration }}.",
        # After a pause, the processes start and the queue is measured again in that time.
        for_="2m",
    )


def _leader(apps: Iterable[str], of: str) -> Iterable[Rule]:
    """Yields the alerts about each cache's primary: none, two, or a new one."""
    # Where no Valkey of an app answers there is no series to sum.
    none = " or ".join(f'label_replace(vector(0), "app", "{app}", "", "")' for app in apps)
    yield AlertRule(
        "NoCachePrimary",
        f"(sum by (app) ({PRIMARIES}) or {none}) == 0",
        Severity.CRITICAL,
        "cache",
        f"the cache{of} has no primary",
        "No reachable Valkey is primary: sessions cannot be written.",
        for_="40s",
    )
    yield AlertRule(
        "TwoCachePrimaries",
        f"sum by (app) {recent(PRIMARIES)} > 1",
        Severity.WARNING,
        "cache",
        f"{{{{ $value }}}} Valkey servers{of} claim to be primary",
        "The endpoints use the one that has replicas; what is written to the other is lost.",
        for_="1m",
    )
    yield AlertRule(
        "CachePrimaryChanged",
        f'{PRIMARIES} and on (server, app) redis_instance_info{{role="slave"}} offset 5m',
        Severity.INFO,
        "cache",
        f"{{{{ $labels.server }}}} became the cache's primary{of}",
        "{{ $labels.server }} has taken over within five minutes.",
    )
