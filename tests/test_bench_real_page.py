"""The benchmark of a real page: its sites, what it accepts as the page, and its arithmetic."""

from __future__ import annotations

import asyncio
from collections import Counter

import pytest
from bench.real_page.arrivals import send_at
from bench.real_page.figures import AIMS, Comparison, Side, Turn, Usage, comparison_rows
from bench.real_page.project import add_page_cache, write_project
from bench.real_page.visitors import require_page

from colonnade.errors import UserError
from colonnade.spec import load
from tests.sites import design_of

PAGE = '<h1>Tasks of user1</h1><td class="title">Review</td><p>the note</p></html>'


@pytest.mark.parametrize("servers", AIMS)
def test_init_writes_its_sites(servers, tmp_path):
    spec = write_project(tmp_path, servers)
    assert 'DJANGO_SETTINGS_MODULE = "colonnade_settings"' in spec.read_text()
    assert not load(spec).site.apps[0].page_cache
    add_page_cache(spec)
    site = load(spec).site
    assert site.apps[0].page_cache
    assert len(design_of(site).servers) == servers
    assert f'ALLOWED_HOSTS = ["{site.domain}"]' in (spec.parent / "tracker/settings.py").read_text()


@pytest.mark.parametrize(
    ("page", "queries", "problem"),
    [
        (PAGE.replace("user1", "user12"), 10, "lacks <h1>Tasks of user1<"),
        (PAGE.replace("the note", "an older note"), 10, "lacks the note"),
        (PAGE.removesuffix("</html>"), 10, "lacks </html>"),
        (PAGE, 9, "made 9 queries"),
    ],
)
def test_only_the_whole_page_of_the_user_counts(page, queries, problem):
    require_page(PAGE, 10, "user1", "the note")
    with pytest.raises(UserError, match=problem):
        require_page(page, queries, "user1", "the note")


def test_the_wait_behind_a_slow_answer_counts_as_latency():
    times = asyncio.run(send_at([lambda: asyncio.sleep(0.02)], [0, 0, 0]))
    assert max(times) >= 0.059


def side(workers: int, etcd_each_second: int, latency: float) -> Side:
    """Returns a side that answers 100 requests in 10 s."""
    unloaded = Usage(5, Counter(etcd=5 * etcd_each_second))
    turn = Turn([latency] * 100, Usage(10, Counter(workers=workers, etcd=10 * etcd_each_second)), unloaded)
    return Side([[turn, turn]], unloaded)


def test_the_work_at_rest_is_reported_apart_from_the_work_for_a_request():
    result = Comparison(3, [100], side(2_300_000, 150_000, 0.2), side(2_000_000, 0, 0.1))
    rows = {row.target.strip(): (row.measured, row.ok) for row in comparison_rows(result)}
    assert rows["processor time for each request"] == ("1.15 times, rounds 1.15 to 1.15, median 1.15", True)
    assert rows["at rest, % of one core on each server"] == ("5.0 against 0.0", None)
    assert rows["p99 at 70% of that rate"] == ("2.00 times, rounds 2.00 to 2.00, median 2.00", False)
