"""Rules of all components as Prometheus' rule groups."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from colonnade.components.prometheus.annotations import Annotator
from colonnade.components.shared.lost_server import SITE_WARNINGS
from colonnade.model.rules import SCRAPE_SECONDS, AlertRule, Recording, Rule, Severity

# An alert that waits so long is evaluated once a minute, not after each scrape.
SLOW_MINUTES = 5
SECONDS = {"s": 1, "m": 60, "h": 3600}
LOST = 'ALERTS{alertname="ServerDown",alertstate="firing"}'


def rule_groups(rules: Iterable[Rule], annotator: Annotator) -> list[dict[str, Any]]:
    """Sorts the rules into Prometheus' groups.

    Recordings come first, because a group is evaluated in order. Then come the urgent alerts, each tier's alerts, and
    the slow ones.
    """
    all_rules = tuple(rules)
    alerts = [rule for rule in all_rules if isinstance(rule, AlertRule)]
    tiers: dict[str, list[dict[str, Any]]] = {}
    for rule in alerts:
        if not (_is_urgent(rule) or _is_slow(rule)):
            tiers.setdefault(rule.tier, []).append(_alert_entry(_unless_lost(rule), annotator))
    # The first evaluation can come a minute later, so they wait a minute less.
    slow = [
        _alert_entry(replace(rule, for_=f"{_minutes(rule.for_) - 1}m"), annotator) for rule in alerts if _is_slow(rule)
    ]
    return [
        {"name": "recorded", "rules": [_recording_entry(rule) for rule in all_rules if isinstance(rule, Recording)]},
        {"name": "urgent", "rules": [_alert_entry(rule, annotator) for rule in alerts if _is_urgent(rule)]},
        *({"name": tier, "interval": f"{SCRAPE_SECONDS}s", "rules": members} for tier, members in tiers.items()),
        {"name": "slow", "interval": "1m", "rules": slow},
    ]


def _unless_lost(rule: AlertRule) -> AlertRule:
    """Returns the rule, changed so that a warning does not fire for a lost server.

    Inhibition is not enough: the Alertmanager of a server that returns can get a warning before ServerDown.
    """
    if rule.severity is not Severity.WARNING:
        return rule
    label = "" if rule.name in SITE_WARNINGS else "server"
    return replace(rule, expr=f"({rule.expr}) unless on ({label}) {LOST}")


def _is_urgent(rule: AlertRule) -> bool:
    """Returns whether the alert is evaluated twice for each scrape."""
    return rule.severity is Severity.CRITICAL and _minutes(rule.for_) == 0


def _is_slow(rule: AlertRule) -> bool:
    return rule.reads_days or _minutes(rule.for_) >= SLOW_MINUTES


def _minutes(duration: str) -> int:
    """Returns the whole minutes of a duration like `20s`, `5m` or `1h`."""
    return int(duration[:-1]) * SECONDS[duration[-1]] // 60


def _recording_entry(rule: Recording) -> dict[str, Any]:
    labels = {"labels": dict(rule.labels)} if rule.labels else {}
    return {"record": rule.name, "expr": rule.expr, **labels}


def _alert_entry(rule: AlertRule, annotator: Annotator) -> dict[str, Any]:
    return {
        "alert": rule.name,
        "expr": rule.expr,
        "for": rule.for_,
        **({"keep_firing_for": rule.keep_firing_for} if rule.keep_firing_for else {}),
        "labels": {"severity": str(rule.severity), "tier": rule.tier, **dict(rule.labels)},
        "annotations": annotator.annotations(rule),
    }
