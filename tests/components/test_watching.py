"""What monitors see: every listener with metrics is a target that they may reach; every rule says what to do."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import pytest
import yaml

from colonnade.components.alertmanager.options import AlertsOptions, SmtpTable
from colonnade.components.slo.options import SloOptions
from colonnade.model.layout import Layout, Listener
from colonnade.model.resources import File
from colonnade.model.rules import AlertRule, Recording, Severity
from colonnade.model.site import Role
from colonnade.onhost.lib.manifest import MANIFEST
from colonnade.onhost.lib.metrics import FOLDER
from tests.sites import NAMES, ROOT, design_of, designed, example, file_of, with_every_alert, with_options

CONFIG = "/etc/prometheus/prometheus.yml"
RULES = "/etc/prometheus/rules/colonnade.yml"
RECEIVERS = "/etc/prometheus/alertmanager.yml"
RUNBOOKS = ROOT / "docs/runbooks"
CASES = ROOT / "tests/rules"
# Of all components, what a rule may use that no exporter's page has: recorded by other rules, or Prometheus' own.
MAIL = SmtpTable(host="mail.example.com:2525", sender="alerts@example.com")

each_example = pytest.mark.parametrize("name", NAMES)


@cache
def content(name: str, path: str) -> Any:
    monitor = designed(name).layout.with_role(Role.MONITOR)[0]
    return yaml.load(file_of(designed(name), monitor.name, path), yaml.CSafeLoader)


def measured(layout: Layout) -> Iterator[Listener]:
    return (listener for listener in layout.listeners if listener.metrics is not None)


@each_example
def test_every_listener_with_metrics_is_scraped_once(name: str) -> None:
    found = [
        (target, config["metrics_path"])
        for config in content(name, CONFIG)["scrape_configs"]
        for group in config["static_configs"]
        for target in group["targets"]
    ]
    wanted = [
        (f"{listener.server}:{listener.port}", (listener.metrics or "").partition("?")[0])
        for listener in measured(designed(name).layout)
        for _ in listener.daemons or ("itself",)
    ]
    assert sorted(found) == sorted(wanted)
    assert {target.partition(":")[0] for target, _ in found} == set(designed(name).servers)


@each_example
def test_monitors_may_reach_what_they_scrape_and_nobody_knows_it_by_another_name(name: str) -> None:
    layout = designed(name).layout
    serving = {"patroni": "postgres"}
    named = {(c.server, c.component) for c in layout.certificates if c.server in c.names}
    for listener in measured(layout):
        assert Role.MONITOR in listener.allow, listener
        own = serving.get(listener.component, listener.component)
        assert any(c.startswith(own) for server, c in named if server == listener.server), listener


@each_example
def test_every_scrape_and_every_alert_goes_over_tls_with_a_certificate(name: str) -> None:
    config = content(name, CONFIG)
    jobs = [*config["scrape_configs"], *config["alerting"]["alertmanagers"]]
    for job in jobs:
        assert job["scheme"] == "https"
        # Patroni lets its readers in without a certificate, and ends the connection of one that shows a monitor's.
        shown = set() if job.get("job_name") == "patroni/rest" else {"cert_file", "key_file"}
        assert job["tls_config"].keys() == {"ca_file", "min_version", *shown}
        assert "insecure_skip_verify" not in job["tls_config"]


@each_example
def test_every_monitor_watches_by_the_same_rules_and_tells_every_alertmanager(name: str) -> None:
    monitors = designed(name).layout.with_role(Role.MONITOR)
    for path in (CONFIG, RULES, RECEIVERS):
        texts = {f.content for m in monitors for _, f in designed(name).servers[m.name].all(File) if f.path == path}
        assert len(texts) == 1, path
    (group,) = content(name, CONFIG)["alerting"]["alertmanagers"][0]["static_configs"]
    assert group["targets"] == [f"{monitor.name}:9093" for monitor in monitors]


@cache
def alerts() -> dict[str, list[AlertRule]]:
    rules: dict[str, list[AlertRule]] = {}
    layouts = [designed(name).layout for name in NAMES]
    for layout in (*layouts, design_of(with_every_alert()).layout):
        for rule in layout.rules:
            if isinstance(rule, AlertRule):
                rules.setdefault(rule.name, []).append(rule)
    return rules


def test_every_alert_has_a_page_and_a_case_and_none_is_left_over() -> None:
    assert {page.stem for page in RUNBOOKS.glob("*.md")} == alerts().keys()
    assert {case.stem for case in CASES.glob("*.yml")} == alerts().keys()


@pytest.mark.parametrize("name", sorted(alerts()))
def test_a_page_says_what_it_means_where_to_look_and_what_to_do(name: str) -> None:
    text = (RUNBOOKS / f"{name}.md").read_text()
    assert re.match(rf"# {name}\n\n\S.{{60,}}", text)
    assert re.search(r"\n## Look at\n\n- .+", text)
    assert re.search(r"\n## Do\n\n- .+", text)
    for link in re.findall(r"\]\((\w+)\.md\)", text):
        assert link in alerts()


@pytest.mark.parametrize("name", sorted(alerts()))
def test_an_alert_says_what_is_wrong_in_words(name: str) -> None:
    for rule in alerts()[name]:
        assert rule.name == re.sub(r"\W", "", rule.name)
        assert rule.summary and not rule.summary.endswith(".")
        assert rule.description.rstrip().endswith((".", "{{ end }}"))
        assert rule.tier in {
            "site",
            "server",
            "balancer",
            "web",
            "app",
            "database",
            "cache",
            "etcd",
            "monitor",
            "standby",
        }
        # A text that jumps on a single failed scrape wakes people for nothing.
        assert rule.severity is Severity.INFO or rule.for_ not in ("", "0s")


def test_what_the_tiers_can_lose_is_what_status_says() -> None:
    spare = {
        dict(r.labels)["tier"]: r.expr
        for r in designed("guestbook").layout.rules
        if isinstance(r, Recording) and r.labels
    }
    assert spare.keys() == {"balancer", "web", "app", "database", "etcd", "cache"}
    needed = {tier: int(expr.rpartition(" - ")[2]) for tier, expr in spare.items()}
    assert needed == {"balancer": 1, "web": 1, "app": 1, "database": 2, "etcd": 2, "cache": 2}


def test_a_promise_becomes_limits() -> None:
    site = with_options(example("trio"), SloOptions(availability="99.95%", latency="250ms", fast="99.5%"))
    rules = [rule for rule in design_of(site).layout.rules if isinstance(rule, AlertRule)]
    errors = [rule.expr for rule in rules if rule.name == "ErrorBudgetBurns"]
    assert [re.findall(r"> ([\d.]+) and", expr)[0] for expr in errors] == ["0.0072", "0.003", "0.0015", "0.0005"]
    slow = [rule.expr for rule in rules if rule.name == "LatencyBudgetBurns"]
    assert all('le="0.25"' in expr for expr in slow)
    assert [re.findall(r"> ([\d.]+) and", expr)[0] for expr in slow] == ["0.072", "0.03", "0.015", "0.005"]


def test_receivers_get_what_they_ask_for_and_the_firewall_lets_it_out() -> None:
    options = AlertsOptions(
        email=("ops@example.com", "boss@example.com"),
        smtp=MAIL,
        webhook=("http://hooks.example.com:8088/a",),
        watchdog="https://watch.example.net/shop",
    )
    design = design_of(with_options(example("guestbook"), options))
    files = {file.path: file.content for _, file in design.servers["mon1"].all(File)}
    tree = yaml.safe_load(files[RECEIVERS])
    receivers = {each["name"]: each for each in tree["receivers"]}
    assert [mail["to"] for mail in receivers["everybody"]["email_configs"]] == list(options.email)
    assert receivers["everybody"]["webhook_configs"][0]["url"] == options.webhook[0]
    assert [mail["to"] for mail in receivers["reports"]["email_configs"]] == list(options.email)
    assert not receivers["reports"]["webhook_configs"][0]["send_resolved"]
    assert receivers["watchdog"]["webhook_configs"][0]["url"] == options.watchdog
    rules = files["/etc/nftables.conf"]
    assert "tcp dport 2525 accept" in rules
    assert "tcp dport 8088 accept" in rules
    others = file_of(design, "web1", "/etc/nftables.conf")
    assert "dport 2525" not in others


def test_without_receivers_nobody_is_told_and_nothing_fails() -> None:
    tree = content("guestbook", RECEIVERS)
    assert [each for each in tree["receivers"] if len(each) > 1] == []


def test_what_node_exporter_reads_is_not_below_what_only_root_may_enter() -> None:
    """The manifest's folder is root's alone."""
    assert not FOLDER.startswith(f"{Path(MANIFEST).parent}/")


def test_a_monitor_asks_for_each_apps_valkey_by_its_address() -> None:
    jobs = {config["job_name"]: config["static_configs"] for config in content("pair", CONFIG)["scrape_configs"]}
    asked = {
        (g["labels"]["server"], g["labels"]["app"]): g["labels"]["__param_target"] for g in jobs["exporters/valkey"]
    }
    assert asked["b", "notes"] == "rediss://203.0.113.32:10552"
    assert len(asked) == 6
