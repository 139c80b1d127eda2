"""From the lines of an access log to the verdict of `status`, and to the likely cause."""

from __future__ import annotations

import random
from dataclasses import replace

import pytest

from colonnade.cli.output.status_report import report_document, report_lines
from colonnade.model.probe import PlannedOutage, Reading, Status
from colonnade.observe.app_outages import doubted_apps, judge_apps
from colonnade.observe.connections import Connection, command_to_end, lock_holder
from colonnade.observe.status import judge
from colonnade.observe.visitors.status_verdict import WINDOW, judge_visitors
from colonnade.onhost.steps.visitor_results import MOST_LINES, count_results
from colonnade.operations.status_report import StatusReport
from tests.readings import all_well, spoiled
from tests.sites import example

SITE = example("trio")
WELL = judge(SITE, all_well(SITE), ())
IDLE = Connection("a", False, "web", 1, "web", 20, "colonnade-web@1", "idle", 30, "SELECT 1", ())


def requests(status, begin, end=0, rate=1.0, **fields):
    """Returns the entries of requests from `begin` to `end` seconds ago."""
    entry = {"app": "web", "method": "GET", "path": "/", "status": status, "seconds": 0.1, "app_seconds": "0.1"}
    return [{**entry, **fields, "time": number / rate - begin} for number in range(round((begin - end) * rate))]


def visitors(entries):
    latest = sorted(entries, key=lambda entry: entry["time"])[-MOST_LINES:]
    return judge_visitors("web", [count_results(latest, 0, WINDOW, {"web": "/healthz", "api": ""})])


def status_of(entries, connections=(), servers=WELL, front_page_answers=False):
    seen = {"web": visitors(entries)}
    answering = doubted_apps(SITE, servers, seen) if front_page_answers else []
    return judge_apps(SITE, servers, seen, connections, answering)[0]


GOOD = requests(200, 290)
DEAD = requests(200, 290, 12) + requests(500, 12)
BURST = requests(200, 61, 60, rate=35) + requests(500, 61, 60, rate=9)
CASES = {
    "no visitors": ("serving", []),
    "all fail": ("down", DEAD),
    "all fail on a quiet site": ("down", requests(500, 280, rate=1 / 40)),
    "all fail on a very busy site": ("down", requests(500, 2, rate=6000)),
    "all give up": ("down", requests(499, 20, seconds=10)),
    "static files hide nothing": ("down", DEAD + requests(200, 20, rate=50, app_seconds="")),
    "a monitor hides nothing": ("down", DEAD + requests(200, 20, rate=20, path="/healthz")),
    "another app hides nothing": ("down", DEAD + requests(200, 20, rate=50, app="api")),
    "one page of five fails": ("degraded", GOOD + requests(500, 60, rate=0.25, path="/pay")),
    "only a crawler comes, and fails": ("degraded", requests(500, 60, path="/feed")),
    "a few errors on a quiet site": ("serving", requests(500, 4)),
    "a few errors among answers": ("serving", GOOD + requests(500, 18, rate=0.5)),
    "one in a hundred fails": ("serving", requests(200, 30, rate=100) + requests(500, 30)),
    "a failover is over": ("serving", requests(500, 30, 5, rate=20) + requests(200, 5, rate=20)),
    "a failover is over, and nobody came since": ("serving", requests(500, 30, 6, rate=20)),
    "one error, long after a failover": ("serving", requests(500, 110, 100, rate=6) + requests(500, 7, 6)),
    "one error, long after a burst": ("serving", requests(500, 101, 100, rate=60) + requests(500, 7, 6)),
    "two errors, long after a burst among answers": ("serving", BURST + requests(502, 35, 34) + requests(502, 7, 6)),
    "all fail on a quiet site, three requests a visitor": ("down", requests(500, 280, rate=1 / 40) * 3),
    "a quiet site is repaired": ("serving", requests(500, 280, rate=1 / 20) + requests(200, 6)),
    "visitors leave long polls": ("serving", GOOD + requests(499, 100, rate=0.5, seconds=20)),
    "visitors click on": ("serving", requests(499, 20, rate=5)),
    "missing pages": ("serving", requests(404, 20, rate=5)),
    "the health gate refuses a release": ("serving", requests(500, 20, agent="colonnade")),
    "the clock was ahead": ("serving", requests(500, -3000, -3020)),
}


@pytest.mark.parametrize("case", CASES)
def test_the_verdict_is_what_visitors_get(case):
    verdict, entries = CASES[case]
    assert status_of(entries).verdict == verdict


@pytest.mark.parametrize("rate", [0.1, 1, 5])
def test_a_pause_between_random_visitors_is_seldom_taken_for_a_recovery(rate):
    chance, entries = random.Random(1), requests(500, WINDOW, rate=rate)
    looks = [visitors([{**entry, "time": -chance.uniform(0, WINDOW)} for entry in entries]) for _ in range(100)]
    assert sum(look.failing is None for look in looks) <= 8


def test_past_errors_are_still_reported():
    recent = visitors(GOOD + requests(503, 100, 90))
    assert str(recent) == "10 of 300 requests failed in the last 5 min (3.33 %), none in the last 91 s"


def test_the_head_of_a_queue_for_a_lock_is_the_cause_of_full_connections():
    console = replace(IDLE, pid=7, role="postgres", limit=-1, unit="psql", state="idle in transaction")
    queue = [replace(IDLE, pid=pid, state="active", waits_for=[pid - 1]) for pid in range(8, 28)]
    assert status_of(DEAD, [*queue, console]).reasons == (
        "web: 10 of 10 requests failed in the last 11 s (100 %): GET /",
        "likely cause: queries wait for a lock of process 7 (psql, idle in transaction for 30 s); "
        "try: colonnade psql --admin -- -c 'SELECT pg_terminate_backend(7)'",
    )
    committing = replace(console, state="active", awaits_replica=True)
    assert status_of(DEAD, [*queue, committing]).reasons[1].endswith("wait until a replica has confirmed its commit")


@pytest.mark.parametrize(
    ("connections", "words"),
    [
        ([IDLE] * 20, "holds 20 of its 20 database connections, 20 of them idle; try: colonnade restart"),
        ([replace(IDLE, state="active")] * 20, "20 queries have run for up to 30 s; try: colonnade top"),
        ([replace(IDLE, database="api", role="api")] * 20, "try: colonnade logs --level error"),
    ],
)
def test_the_second_reason_has_the_cause_and_the_command(connections, words):
    assert words in status_of(DEAD, connections).reasons[1]


def everywhere_down(component, **facts):
    readings = all_well(SITE)
    for server in "abc":
        readings = spoiled(readings, server, component, Status.DOWN, **facts)
    return judge(SITE, readings, ())


def test_workers_that_do_not_answer_are_named_without_any_visitor():
    problem, cause, *_ = status_of([], servers=everywhere_down("app", release="r1")).reasons
    assert problem == "web: no worker answers" and cause.endswith("colonnade restart")
    before_first_deploy = everywhere_down("app")
    assert status_of([], servers=before_first_deploy) == before_first_deploy


UNHEALTHY_FROM_OUTSIDE = judge(SITE, all_well(SITE), (Reading("outside", "203.0.113.20", Status.DOWN, "503 in 9 ms"),))


@pytest.mark.parametrize(
    ("entries", "servers"),
    [
        pytest.param(requests(500, 5), WELL, id="a scanner's five requests on a quiet site"),
        pytest.param([], everywhere_down("app", release="r1"), id="the health page fails on all workers"),
        pytest.param([], UNHEALTHY_FROM_OUTSIDE, id="the health page fails from outside"),
    ],
)
def test_a_site_is_down_only_if_its_front_page_fails(entries, servers):
    assert status_of(entries, servers=servers).verdict == "down"
    assert status_of(entries, servers=servers, front_page_answers=True).verdict == "degraded"


def test_a_front_page_that_needs_no_database_does_not_hide_its_loss():
    assert status_of([], servers=everywhere_down("patroni"), front_page_answers=True).verdict == "down"


def test_a_site_that_serves_gets_no_further_request():
    assert doubted_apps(SITE, WELL, {"web": visitors(GOOD + requests(500, 60, path="/pay"))}) == []


@pytest.mark.parametrize("component", ["patroni", "valkey"])
def test_the_app_is_not_blamed_for_a_lost_database_or_cache(component):
    servers = everywhere_down(component)
    assert status_of(DEAD, servers=servers).reasons[:-1] == servers.reasons


def refused(begin, end=0, rate=1.0, by="threads", count=18):
    refusal = f"by={by} count={count} limit=18 page=POST /users/*/pay" if by else ""
    return requests(503, begin, end, rate, worker="busy 9 -1 -1", refusal=refusal)


@pytest.mark.parametrize(
    ("by", "words"),
    [
        ("connections", "set by the app's database connections; try: raise connections in [apps.web.database]"),
        ("threads", "set by the threads that fit the workers' memory; try: raise memory or workers in [apps.web]"),
        ("concurrency", "set by the key concurrency; try: raise concurrency or workers in [apps.web]"),
        ("overload", "set by an overload"),
        ("no-answer", "set by the page, which has stopped answering; try: colonnade logs --app web"),
    ],
)
def test_a_refusal_is_the_cause_with_its_page_count_limit_and_key(by, words):
    entries = GOOD + refused(20, 2, rate=4, by=by, count=17) + refused(2, rate=4, by=by)
    cause = status_of(entries, [replace(IDLE, state="active", seconds=0.1)] * 20).reasons[1]
    assert cause.startswith("likely cause: limit_requests has refused 19 requests for POST /users/*/pay: ")
    limit = "its limit for all pages" if by == "overload" else "its limit"
    assert f"a web server had 18 at once, and {limit} is 18, {words}" in cause


def test_refusals_are_no_cause_beside_many_errors_or_hung_workers():
    assert "an error in the app" in status_of(refused(20) + requests(500, 20, rate=4)).reasons[1]
    assert "the workers hang" in status_of(refused(20), servers=everywhere_down("app", release="r1")).reasons[1]


@pytest.mark.parametrize("servers", [WELL, UNHEALTHY_FROM_OUTSIDE])
def test_an_overloaded_site_is_down_only_if_it_answers_nothing(servers):
    assert status_of(refused(20, rate=200) + requests(200, 20, rate=10), servers=servers).verdict == "degraded"
    assert status_of(refused(20, rate=200) + requests(200, 20, 4, rate=10), servers=servers).verdict == "down"


@pytest.mark.parametrize(("entries", "times"), [(refused(100, 97), 0), (refused(20, rate=4), 1)])
def test_a_refusal_is_printed_once_also_if_it_changes_no_verdict(entries, times):
    seen = {"web": visitors(GOOD + entries)}
    status, outages = judge_apps(SITE, WELL, seen, (), ())
    report = StatusReport(status, seen, outages)
    assert "".join(status.reasons).count("its limit is 18") == times
    assert "".join(report_lines(SITE, report)).count("its limit is 18") == 1 - times
    assert report_document(SITE, report, "")["visitors"]["web"]["refusals"] == [
        {"requests": len(entries), "page": "POST /users/*/pay", "count": 18, "limit": 18, "set_by": "threads"}
    ]


def test_an_app_in_maintenance_is_not_down():
    servers = judge(SITE, all_well(SITE), (), PlannedOutage(maintenance=("web",)))
    assert status_of(DEAD, servers=servers) == servers


def test_a_path_steers_no_terminal():
    assert status_of(requests(500, 20, path="/\x1b[2J")).reasons[0].isprintable()


def test_a_deadlock_has_no_holder():
    assert lock_holder([replace(IDLE, waits_for=[2]), replace(IDLE, pid=2, waits_for=[1])]) is None


def test_a_query_on_a_replica_is_ended_on_that_replica():
    assert command_to_end(SITE, replace(IDLE, server="c", is_on_replica=True)).startswith("on c, ")
