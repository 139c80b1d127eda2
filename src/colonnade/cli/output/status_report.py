"""What visitors get and which alerts fire, as lines of `status` and as its JSON."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

from colonnade.cli.output.terminal_text import visible
from colonnade.model.site import Role, Site
from colonnade.observe.prometheus import Alert
from colonnade.observe.refusals import Refusal
from colonnade.observe.status_json import as_document
from colonnade.observe.visitors.status_verdict import Visitors
from colonnade.operations.status_report import StatusReport

MOST_ALERTS, MOST_REFUSALS = 8, 3


def report_lines(site: Site, report: StatusReport) -> Iterator[str]:
    for app, visitors in report.visitors.items():
        yield f"  visitors of {app}: {visitors}"
        yield from _refusal_lines(app, visitors, report)
    if not report.visitors and not report.status.stands_by_for:
        yield "  visitors: unknown, because no web server has answered"
    if report.alerts is None and site.with_role(Role.MONITOR):
        yield "  alerts: unknown, because no monitor has answered"
    alerts = report.alerts or ()
    for alert in alerts[:MOST_ALERTS]:
        since = datetime.fromtimestamp(alert.since, UTC).astimezone()
        yield visible(f"  alert {alert.name} ({alert.severity}, since {since:%Y-%m-%d %H:%M}): {alert.summary}")
    if len(alerts) > MOST_ALERTS:
        yield f"  and {len(alerts) - MOST_ALERTS} more, which -o json lists"


def report_document(site: Site, report: StatusReport, ca_path: str) -> dict[str, Any]:
    return {
        **as_document(site, report.status, ca_path),
        "visitors": {app: visitors_document(visitors) for app, visitors in report.visitors.items()},
        "alerts": None if report.alerts is None else [_alert(alert) for alert in report.alerts],
    }


def _refusal_lines(app: str, visitors: Visitors, report: StatusReport) -> Iterator[str]:
    """Yields the most frequent refusals, without the refusal that the verdict names as its likely cause."""
    main = visitors.main_refusal
    refusals = list(visitors.refusals)
    if main and any(outage.cause == str(main) for outage in report.outages):
        refusals = [refusal for refusal in refusals if (refusal.page, refusal.set_by) != (main.page, main.set_by)]
    for refusal in refusals[:MOST_REFUSALS]:
        yield f"    {refusal}; try: {refusal.hint(app)}"


def visitors_document(visitors: Visitors) -> dict[str, Any]:
    return {
        "seconds": visitors.recent.seconds,
        "requests": visitors.recent.requests,
        "failed": visitors.recent.failed,
        "failing": visitors.failing is not None,
        "refusals": [_refusal(refusal) for refusal in visitors.refusals],
    }


def _refusal(refusal: Refusal) -> dict[str, Any]:
    return {
        "page": refusal.page,
        "requests": refusal.requests,
        "count": refusal.count,
        "limit": refusal.limit,
        "set_by": refusal.set_by,
    }


def _alert(alert: Alert) -> dict[str, Any]:
    since = datetime.fromtimestamp(alert.since, UTC).isoformat()
    return {"name": alert.name, "severity": alert.severity, "summary": alert.summary, "since": since}
