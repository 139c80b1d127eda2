"""A deploy watches what visitors get from the new workers."""

from __future__ import annotations

import json
import random
import sys
import time
from dataclasses import replace
from functools import wraps
from importlib import import_module

import pytest

from colonnade.components.nginx.access_log import ACCESS_LOG
from colonnade.errors import UserError
from colonnade.observe.visitors.page_counts import Count, chance, merged, page_kinds
from colonnade.observe.visitors.watch_verdict import judge_release
from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.steps import visitor_results
from colonnade.operations.deploy.visitors import watch_visitors
from tests.operations.deploy.interrupted_site import make_site

NEW, BESIDE, OTHER = "a-1b", "a-1", "b-1"
HOME, PAY = "GET /", "POST /pay"
BACK, ON, WAITS = "goes back", "goes on", "waits"


def judged(rows, part):
    verdict = judge_release(rows, [NEW], [BESIDE], part)
    if not verdict:
        return WAITS, ""
    return BACK if verdict.goes_back else ON, verdict.text


def slugs(worker, count, failures, each=1):
    """Returns the rows of so many products. Unless `each` is above 1, no other worker gets the same products."""
    owner = worker if each == 1 else ""
    return [(worker, f"GET /products/hat{owner}-{number}", each, failures) for number in range(count)]


def test_the_chance_is_that_of_fishers_tea_tasting():
    assert chance([(Count(4, 4), Count(4, 0))]) == pytest.approx(1 / 70)
    assert chance([(Count(4, 3), Count(4, 1))]) == pytest.approx(17 / 70)
    assert chance([(Count(4, 4), Count(4, 0)), (Count(1, 1), Count(2, 0))]) == pytest.approx(1 / 70 / 3)


@pytest.mark.parametrize(
    ("paths", "kinds"),
    [
        ("/products/a /products/b /products/c", "/products/*"),
        ("/products/a/ /products/b/ /products/c/ /products/", "/products/*/ /products/"),
        ("/users/ann/pay /users/bob/pay /users/eve/pay /users/eve/edit", "/users/*/pay /users/*/edit"),
        ("/ /a /b /c " + "/login " * 10, "/ /* /login"),
        ("/login /cart", "/login /cart"),
    ],
)
def test_rare_values_at_one_position_are_names(paths, kinds):
    rows = [(NEW, f"GET {path}", 1, 0) for path in paths.split()]
    assert set(page_kinds(rows).values()) == {f"GET {kind}" for kind in kinds.split()}


MIGRATED = [(NEW, HOME, 6, 0), (OTHER, HOME, 7, 7)]
"""A migration has renamed a column that the old workers need for the front page."""
CASES = {
    "a rare page breaks": (
        [(NEW, PAY, 5, 5), (OTHER, PAY, 15, 0), (NEW, HOME, 9000, 300), (OTHER, HOME, 27000, 900)],
        (0.1, BACK, "5 of 5 requests for POST /pay failed on the new workers, and 0 of 15 on the old workers"),
    ),
    "slug pages break, beside an old bug": (
        [*slugs(NEW, 6, 1), *slugs(OTHER, 18, 0), (NEW, PAY, 30, 30), (OTHER, PAY, 90, 90), (OTHER, HOME, 99, 0)],
        (0.1, BACK, "6 of 6 requests for GET /products/* failed on the new workers, and 0 of 18"),
    ),
    "popular slug pages break": (
        slugs(NEW, 8, 2, each=2) + slugs(OTHER, 8, 0, each=9),
        (0.1, BACK, "16 of 16 requests for GET /products/* failed"),
    ),
    "all pages break, and each has few requests": (
        [(NEW, PAY, 2, 2), (OTHER, PAY, 9, 0), (NEW, HOME, 2, 2), (OTHER, HOME, 9, 0)],
        (0.1, BACK, "4 of 4 requests failed on the new workers, and 0 of 18"),
    ),
    "a release breaks a page during an overload": (
        [(NEW, PAY, 100, 30), (OTHER, PAY, 300, 0), ("", PAY, 90, 90)],
        (0.1, BACK, "30 of 100 requests for POST /pay failed on the new workers, and 0 of 300"),
    ),
    "a release repairs a rare page, and breaks the rest": (
        [(NEW, HOME, 50, 50), (OTHER, HOME, 150, 0), (NEW, PAY, 6, 0), (OTHER, PAY, 12, 12)],
        (0.1, BACK, "50 of 50 requests for GET / failed"),
    ),
    "a scanner meets an old bug, while the old workers only hold streams": (
        [(NEW, HOME, 43, 12)],
        (
            1,
            ON,
            "could not judge the release by its visitors: too few requests to compare, 43 on the new workers and 0",
        ),
    ),
    "a scanner meets an old bug, on a page that only the new workers get": (
        [(NEW, "GET /feed", 12, 12), (NEW, HOME, 31, 0), (OTHER, HOME, 124, 0)],
        (1, ON, "0 of 31 requests failed on the new workers, and 0 of 124"),
    ),
    "a scanner meets an old bug, mostly on the new workers": (
        [(NEW, "GET /feed", 30, 30), (OTHER, "GET /feed", 1, 1), (NEW, HOME, 31, 0), (OTHER, HOME, 124, 0)],
        (1, ON, "30 of 61 requests failed"),
    ),
    "the old workers hold streams, or hang": ([(NEW, HOME, 43, 0), ("", HOME, 9, 9)], (0.2, ON, "too few requests")),
    "a migration breaks the old workers": (
        MIGRATED,
        (0.05, ON, "0 of 6 requests for GET / failed on the new workers, and 7 of 7 on the old workers, so the watch"),
    ),
    "the same, on a quiet site": ([(NEW, HOME, 2, 0), (OTHER, HOME, 9, 9)], (0.1, ON, "ends at once")),
    "a migration breaks the old workers, and the release breaks slug pages": (
        [(NEW, HOME, 8, 0), (OTHER, HOME, 9, 9), *slugs(NEW, 8, 1), *slugs(OTHER, 9, 0)],
        (0.1, ON, "ends at once"),
    ),
    "a migration breaks the old workers, and the release breaks another page": (
        [(NEW, HOME, 8, 0), (OTHER, HOME, 9, 9), (NEW, PAY, 8, 8), (OTHER, PAY, 9, 0)],
        (0.1, ON, "ends at once"),
    ),
    "the same, before the old workers' failures are certain": (
        [(NEW, HOME, 1, 0), (OTHER, HOME, 5, 5), (NEW, PAY, 8, 8), (OTHER, PAY, 9, 0)],
        (0.1, WAITS, ""),
    ),
    "the same, if they never become certain": (
        [(NEW, HOME, 1, 0), (OTHER, HOME, 5, 5), (NEW, PAY, 8, 8), (OTHER, PAY, 9, 0)],
        (1, BACK, "POST /pay"),
    ),
    "another server is sick": ([(NEW, PAY, 50, 0), (BESIDE, PAY, 50, 0), (OTHER, PAY, 90, 40)], (0.5, WAITS, "")),
    "this server is sick": ([(NEW, PAY, 50, 40), (BESIDE, PAY, 50, 38), (OTHER, PAY, 900, 0)], (1, ON, "40 of 50")),
    "the site is down": (
        [(NEW, PAY, 50, 50), (OTHER, PAY, 150, 150)],
        (0.2, ON, "150 of 150 requests failed on the old"),
    ),
    "a failover has just begun": ([(NEW, PAY, 50, 50), (OTHER, PAY, 150, 150)], (0.1, WAITS, "")),
    "a tiny share fails": ([(NEW, PAY, 90000, 30), (OTHER, PAY, 270000, 0)], (1, ON, "30 of 90,000")),
    "an overload": ([(NEW, PAY, 9000, 1200), (OTHER, PAY, 27000, 2700)], (1, ON, "1,200 of 9,000")),
    "two failures": ([(NEW, PAY, 2, 2), (OTHER, PAY, 900, 0)], (1, ON, "too few requests")),
    "no visitors": ([], (0.1, ON, "no visitor has come")),
    "a quiet site": ([(NEW, PAY, 1, 0), (OTHER, PAY, 2, 0)], (0.2, ON, "too few requests")),
    "a quiet site with a failure": ([(NEW, PAY, 1, 1), (OTHER, PAY, 2, 0)], (0.2, WAITS, "")),
    "a good release, so far": ([(NEW, PAY, 2, 0), (OTHER, PAY, 6, 0)], (0.2, WAITS, "")),
    "a good release": ([(NEW, PAY, 10, 0), (OTHER, PAY, 30, 0)], (1, ON, "visitors: 0 of 10 requests failed")),
}


@pytest.mark.parametrize("case", CASES)
def test_the_verdict_compares_like_with_like(case):
    rows, (part, outcome, words) = CASES[case]
    actual, text = judged(rows, part)
    assert actual == outcome and words in text, text


def test_equal_releases_with_flaky_pages_hardly_ever_go_back():
    dice = random.Random(1)

    def goes_back():
        rows = []
        for look in range(1, 24):
            workers = dice.choices([NEW, BESIDE, OTHER], [1, 1, 2], k=20)
            rows = merged(
                rows, ((worker, f"GET /{dice.choice('abcde')}", 1, dice.random() < 0.1) for worker in workers)
            )
            if (outcome := judged(rows, look / 23)[0]) != WAITS:
                return outcome == BACK
        raise AssertionError("the watch has not ended")

    assert sum(goes_back() for _ in range(300)) <= 1


def test_the_access_log_is_counted_once_by_worker_and_page(tmp_path, monkeypatch):
    assert (ACCESS_LOG.reader, ACCESS_LOG.path) == visitor_results.READER

    def line(worker, path, status, app="web", age=1, **others):
        fields = {"method": "GET", "path": path, "status": status, "worker": worker, "app": app}
        fields |= {"seconds": 5, "app_seconds": "5" if worker else "", **others}
        return f'{{"time":{time.time() - age:.3f},{json.dumps(fields, separators=(",", ":"))[1:]}\n'

    lines = [
        line("a-1 0 0 5", "/", 500, age=100),
        line("a-1b.http 0 0 5", "/orders/7", 500),
        line("a-1b 0 0 5", "/orders/8", 404),
        line("a-1b 0 0 5", "/", 500, app="web2"),
        line("a-1 0 0 5", "/chat", 101),
        line("a-1 0 0 5", "/\x1b[2J", 200),
        line("", "/site.css", 200),
        line("", "/", 499),
        line("<NOSRV> -1 -1 -1", "/", 503),
        line("busy 9 -1 -1", "/", 503),
        line("", "/", 499, seconds=1),
        line("a-1b 0 0 5", "/", 500, agent="colonnade"),
        line("a-1b 0 0 5", "/healthz", 200),
    ]
    (tmp_path / "log").write_text("".join(lines))
    reader = "from colonnade.onhost.programs.nginx.read_access_log import main; main()"
    monkeypatch.setattr(visitor_results, "READER", (sys.executable, "-c", reader, str(tmp_path / "log")))
    monkeypatch.setattr(visitor_results, "FLUSH", 0)
    answers = visitor_results.count_answers("web", 0, "/healthz")
    assert answers["rows"] == [("a-1b", "GET /orders/:id", 2, 1), ("a-1", "(others)", 1, 0), ("", "GET /", 3, 3)]
    assert visitor_results.count_answers("web", answers["until"])["rows"] == []


@pytest.fixture
def site(tmp_path, monkeypatch):
    """Three servers. Between two looks each worker in rotation gets a request, which a file `no-pay` fails."""
    site = make_site(3, tmp_path, monkeypatch)
    site.app = replace(site.app, watch=1)

    @wraps(visitor_results.count_answers)
    def count_answers(app, since, health_path):
        if (site.folder / "no-log").exists():
            raise Failed("the access log cannot be read")
        rows = []
        for server, unit in site.reached()[0]:
            name = unit.partition("@")[2].removesuffix(".service")
            fails = (site.world.machines[server].root / f"workers/{name}/app/no-pay").exists()
            rows.append((f"{server}-{name}", PAY, 1, int(fails)))
        return {"rows": rows, "until": since + 1}

    # It lists the real function, so it must be loaded before that is replaced.
    import_module("colonnade.onhost.programs.deploy_keys.step_names")
    monkeypatch.setattr(visitor_results, "count_answers", count_answers)
    monkeypatch.setattr(watch_visitors, "LOOK_EVERY", 0)
    site.write(main="1")
    site.deploy()
    site.world.on_step = site.require_approved
    site.world.log.clear()
    yield site
    site.world.disconnect()


@pytest.mark.parametrize("with_key", [False, True])
def test_a_release_that_fails_visitors_goes_back_and_a_good_release_goes_on(site, with_key):
    before, site.with_key = site.require_finished(), with_key
    site.write(no_pay="")
    with pytest.raises(UserError, match="6 of 6 requests for POST /pay failed on the new workers, and 0 of 18"):
        site.deploy()
    assert site.require_finished() == before
    assert "a-1b" in site.world.out
    assert not any("retire_workers" in step for step in site.world.log)
    (site.folder / "no-pay").rename(site.folder / "pay")
    assert site.deploy() == site.require_finished()[0]
    assert sum(line.startswith("visitors: 0 of ") for line in site.said) == 1


def test_a_log_that_cannot_be_read_stops_no_deploy(site):
    site.write(no_log="")
    assert site.deploy() == site.require_finished()[0]
    assert "could not judge the release by its visitors: a: the access log cannot be read" in site.said


def test_a_release_whose_deploy_dies_during_the_watch_ends_with_its_lease(site):
    before = site.require_finished()

    def die_once_visitors_are_let_in():
        if all(len(workers) == 8 for workers in site.reached()):
            site.world.steps_left = 0

    site.write(no_pay="")
    site.world.on_step = die_once_visitors_are_let_in
    assert site.killed_after(10**6, site.deploy)
    site.world.pass_time(60)
    assert site.require_finished() == before
