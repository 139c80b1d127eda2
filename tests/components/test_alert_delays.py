"""What the intervals of scrapes and evaluations cost: how late a critical alert is, and what a window still holds."""

from __future__ import annotations

import math
import re
from functools import cache

import pytest
import yaml

from colonnade.components.prometheus import CONFIG, RULES
from colonnade.design import design
from colonnade.observe.dashboard.metrics import NOW
from colonnade.observe.dashboard.sources.prometheus import FLOW
from colonnade.observe.top import load_queries
from colonnade.onhost.programs.patroni import corruption
from tests.sites import ROOT, VAULT, file_of, measured, with_every_alert

# Seconds from a fault to its alert at worst, in release 0.4.0 or when it was added: a scrape, an evaluation, and `for`.
RELEASED = {
    "AddressHeldTwice": 40,
    "AddressMisrouted": 80,
    "AddressUnheld": 40,
    "AlertsNotSent": 140,
    "ArchiveRefusesWal": 670,
    "BackupNotRestorable": 310,
    "CertificateEnds": 310,
    "CustomDomainsLeave": 610,
    "DatabaseCorrupt": 50,
    "DiskFull": 80,
    "ErrorBudgetBurns": 80,
    "EtcdNoLeader": 40,
    "FailsafeMode": 50,
    "LatencyBudgetBurns": 80,
    "NoCachePrimary": 50,
    "NoPrimary": 70,
    "NoPublicCertificate": 3610,
    "NoSynchronousStandby": 50,
    "NoWorkerAnswers": 80,
    "PartnerDown": 80,
    "PublicCertificateEnds": 310,
    "ServerDown": 40,
    "TierDown": 50,
    "TwoPrimaries": 40,
    "WraparoundNear": 310,
    "WritesHang": 40,
}
MOST_LATER = 30
# Seconds for which a healthy site may be in the alert's state: the longest failover of the database, the cache and an
# address.
FAILOVERS = {"NoPrimary": 26, "NoWorkerAnswers": 26, "NoCachePrimary": 7, "AddressUnheld": 6}


def seconds(duration):
    return int(duration[:-1]) * {"s": 1, "m": 60, "h": 3600, "d": 86400}[duration[-1]]


@cache
def text_of(path):
    """Returns a file of the monitor a. On an older site, only b says that it is older."""
    site = with_every_alert()
    facts = measured(site)
    return file_of(design(site, VAULT, facts), "a", path)


@cache
def rendered(path):
    return yaml.safe_load(text_of(path))


def scrape_interval():
    """Returns the interval of the slowest job."""
    usual = rendered(CONFIG)["global"]["scrape_interval"]
    return max(seconds(job.get("scrape_interval", usual)) for job in rendered(CONFIG)["scrape_configs"])


def rules():
    """Yields each rule with the seconds between its evaluations."""
    for group in rendered(RULES)["groups"]:
        interval = seconds(group.get("interval", rendered(CONFIG)["global"]["evaluation_interval"]))
        yield from ((rule, interval) for rule in group["rules"])


def critical_alerts():
    return [(rule, interval) for rule, interval in rules() if rule.get("labels", {}).get("severity") == "critical"]


def pending(rule, interval):
    return math.ceil(seconds(rule["for"]) / interval) * interval


def worst_delay(rule, interval):
    poll = corruption.INTERVAL if corruption.METRIC in rule["expr"] else 0
    recordings = [every for other, every in rules() if "record" in other and other["record"] in rule["expr"]]
    return poll + scrape_interval() + max(recordings, default=0) + interval + pending(rule, interval)


def test_no_critical_alert_comes_much_later_than_it_did():
    later = {}
    for rule, interval in critical_alerts():
        name = rule["alert"]
        later[name] = max(later.get(name, -math.inf), worst_delay(rule, interval) - RELEASED[name])
    assert later.keys() == RELEASED.keys()
    assert {name: delay for name, delay in later.items() if delay > MOST_LATER} == {}


def test_neither_one_scrape_nor_a_failover_raises_a_critical_alert():
    # ServerDown needs all targets of a server to be down at once. The mark of a bad page is no passing state.
    for rule, interval in critical_alerts():
        if rule["alert"] not in ("ServerDown", "DatabaseCorrupt"):
            assert pending(rule, interval) > scrape_interval() + FAILOVERS.get(rule["alert"], 0), rule["alert"]


def test_a_lost_server_is_known_before_the_warnings_that_it_replaces():
    (lost,) = (worst_delay(rule, interval) for rule, interval in rules() if rule.get("alert") == "ServerDown")
    (target,) = (pending(rule, interval) for rule, interval in rules() if rule.get("alert") == "TargetDown")
    assert lost + seconds(rendered(CONFIG)["global"]["scrape_timeout"]) < target


@pytest.mark.parametrize("reader", ["rules", "dashboard", "top", "grafana"])
def test_each_window_holds_two_scrapes_and_time_to_spare(reader):
    text = {
        "rules": " ".join(rule["expr"] for rule, _ in rules()),
        "dashboard": " ".join([*NOW.values(), *FLOW.values()]),
        "top": " ".join(load_queries(1).values()),
        "grafana": (ROOT / "docs/grafana/site.json").read_text(),
    }[reader]
    windows = re.findall(r"\[(\d+[smhd])\]", text)
    assert min(map(seconds, windows)) > 2 * scrape_interval()


def test_the_last_scrape_counts_as_recent():
    limits = re.findall(r"timestamp\(.*?\) > time\(\) - (\d+)\)", " ".join(rule["expr"] for rule, _ in rules()))
    assert min(map(int, limits)) > scrape_interval() + seconds(rendered(CONFIG)["global"]["scrape_timeout"])


def test_a_series_that_has_ended_is_recent_for_less_time_than_its_alert_waits():
    limits = {}
    for rule, interval in critical_alerts():
        if match := re.search(r"timestamp\(.*?\) > time\(\) - (\d+)\)", rule["expr"]):
            limits[rule["alert"]] = int(match[1]) <= pending(rule, interval)
    assert limits == {"AddressHeldTwice": True, "TwoPrimaries": True}
