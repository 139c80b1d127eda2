"""What monitors compute from what they fetch: alerts, and series that several of them share."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum

SCRAPE_SECONDS = 20
"""Between two scrapes. A rate over one minute, as on most dashboards, still has a sample to spare."""


class Severity(StrEnum):
    """Who is notified, and when."""

    CRITICAL = "critical"
    """A server is lost, visitors notice, or data is at risk: sent at once."""
    WARNING = "warning"
    """Needs attention within a day; a notification is sent."""
    INFO = "info"
    """Happened and is over: shown, never sent."""


@dataclass(frozen=True, slots=True)
class AlertRule:
    """One alert. Its runbook is docs/runbooks/NAME.md.

    `summary` and `description` are Prometheus templates: `{{ $labels.server }}`, `{{ $value }}`.
    """

    name: str
    expr: str
    severity: Severity
    tier: str
    """Tier it speaks of, in the words of `status`: balancer, web, app, database, cache, etcd, monitor, or server."""
    summary: str
    description: str
    for_: str = "0s"
    """How long it must be true before it fires, Prometheus' `for`."""
    keep_firing_for: str = ""
    """How long it goes on firing once it is true no more, Prometheus' `keep_firing_for`."""
    reads_days: bool = False
    """It reads a day of samples or more, and is evaluated once a minute. `for_` must be a minute at least."""
    labels: tuple[tuple[str, str], ...] = ()


@dataclass(frozen=True, slots=True)
class Recording:
    """A series computed once for several rules and pages, named level:metric:operation."""

    name: str
    expr: str
    labels: tuple[tuple[str, str], ...] = ()


Rule = AlertRule | Recording


def recent(series: str) -> str:
    """Returns the series without those that the last scrape lacks.

    A monitor that has restarted does not know which series have ended, and would count them for five more minutes.
    """
    return f"({series} and timestamp({series}) > time() - {SCRAPE_SECONDS + 10})"
