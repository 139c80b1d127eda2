"""Monitors keep a selection of metrics and evaluate some alerts less often. No alert or page may suffer from that."""

from __future__ import annotations

import re
from functools import cache

import pytest

from colonnade.components import haproxy, local_proxy
from colonnade.components.prometheus.annotations import Annotator
from colonnade.components.prometheus.configuration import DROPPED
from colonnade.components.prometheus.rules import rule_groups
from colonnade.model.rules import AlertRule, Severity
from tests.sites import ROOT, design_of, with_every_alert

READERS = (
    "docs/grafana/site.json",
    "src/colonnade/observe/dashboard/metrics.py",
    "src/colonnade/observe/dashboard/sources/prometheus.py",
)


@cache
def used_names() -> frozenset[str]:
    """Every word in rules and pages that may be the name of a metric."""
    texts = [rule.expr for rule in design_of(with_every_alert()).layout.rules]
    texts += [(ROOT / path).read_text() for path in READERS]
    return frozenset(re.findall(r"\b[a-z]+_\w+", " ".join(texts)))


def test_no_metric_that_is_used_is_dropped() -> None:
    assert "etcd_disk_wal_fsync_duration_seconds_bucket" in used_names()
    assert [name for name in used_names() if re.fullmatch(DROPPED, name)] == []


def test_haproxy_is_asked_for_each_of_its_metrics_that_is_used() -> None:
    used = {name for name in used_names() if re.match("haproxy_(frontend|backend|server|process)_", name)}
    assert "haproxy_frontend_limit_sessions" in used
    assert used <= set(re.split("[=,]", haproxy.METRICS))
    assert {name for name in used if name.startswith("haproxy_server_")} <= set(re.split("[=,]", local_proxy.METRICS))


@pytest.mark.parametrize(
    ("waits", "reads_days", "interval", "rendered"),
    [
        ("45s", False, "20s", "45s"),
        ("2m", False, "20s", "2m"),
        ("5m", False, "1m", "4m"),
        ("1h", False, "1m", "59m"),
        ("1m", True, "1m", "0m"),
    ],
)
def test_a_slow_alert_fires_no_later(waits: str, reads_days: bool, interval: str | None, rendered: str) -> None:
    alert = AlertRule("Late", "up == 0", Severity.WARNING, "server", "", "", for_=waits, reads_days=reads_days)
    (group,) = (group for group in rule_groups([alert], Annotator("")) if group["rules"])
    assert (group.get("interval"), group["rules"][0]["for"]) == (interval, rendered)
