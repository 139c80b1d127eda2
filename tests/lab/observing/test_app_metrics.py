"""Monitors scrape each worker, and visitors do not reach the path."""

from __future__ import annotations

import subprocess

import pytest

from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.observing.looking import query
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
PLAIN = "plain.example.com"
SPELLINGS = """/internal/stats /internal/stats/ /internal/stats?a=b /internal/stats.txt /internal/stats;a
    /INTERNAL/Stats //internal//stats /internal/%73tats /internal%2Fstats /a/../internal/stats /internal/./stats
    /a/%2e%2e/internal/stats /internal;a/stats /internal%5Cstats"""


def test_each_worker_has_series_of_its_own(site):
    for _ in range(7):
        asked(site, PLAIN, "/count")
    until(lambda: [sample.value for sample in query(site, "sum(plain_requests_total)")] == [7], "not all counted", 60)
    until(lambda: len(query(site, "guestbook_pid")) == 2, "not both workers", 60)
    pids = query(site, 'guestbook_pid{app="web",server="a"}')
    for sample in pids:
        assert sample.value == int(on(site, "a", f"pgrep -n --cgroup '{group(site, sample.labels['worker'])}'"))
    assert [sample.value for sample in query(site, 'up{component="app_metrics"}')] == [1] * 8


def group(site, worker):
    return on(site, "a", f"systemctl show -P ControlGroup colonnade-web@{worker}").strip()


def test_an_app_cannot_pose_as_a_daemon(site):
    until(lambda: len(query(site, "app_patroni_primary")) == 2, "it was not renamed", 60)
    assert [sample.labels["component"] for sample in query(site, "patroni_primary")] == ["patroni"]


def test_visitors_reach_it_in_no_spelling(site):
    answers = {path: asked(site, PLAIN, path, "--path-as-is")[0] for path in SPELLINGS.split()}
    assert answers == dict.fromkeys(SPELLINGS.split(), 403)
    assert asked(site, "trio.example.com", "/metrics")[0] == 403
    assert asked(site, "trio.example.com", "/metrics", "-H", f"Host: {site.address_of('a')}")[0] == 403
    assert asked(site, PLAIN, "/metrics")[0] == asked(site, PLAIN, "/internal/statsheet")[0] == 200


def test_only_a_monitor_gets_them(site):
    url = f"https://{site.address_of('a')}:9104/scrape?target=web.1"
    assert subprocess.run(["curl", "-sk", "-m", "2", url], capture_output=True).returncode != 0
    assert on(site, "a", f"curl -sk -m 5 '{url}' || echo refused") == "refused\n"


def test_the_workers_of_a_new_release_are_scraped_and_the_old_ones_end(site):
    def workers():
        return {sample.labels["worker"] for sample in query(site, "plain_requests_total")}

    until(lambda: len(workers()) == 2, "not both workers", 60)
    others = {"1", "2", "1b", "2b"} - workers()
    (site.spec.parent / "plain/change.txt").write_text("new")
    site.run("deploy", "-e", "lab", "--app", "plain")
    until(lambda: workers() == others, "the series are not those of the new workers", 90)
    assert not query(site, 'min_over_time(up{app="plain",component="app_metrics"}[30s]) == 0')
