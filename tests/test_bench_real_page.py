"""The benchmark of a real page: its sites, and what it accepts as the page."""

from __future__ import annotations

from collections import Counter

import pytest
from bench.real_page.compare import AIMS, Measured, Turn, rows, write_project
from bench.real_page.visitors import require_page

from colonnade.errors import UserError
from colonnade.spec import load
from tests.sites import design_of

PAGE = '<p>Signed in as user1.</p><td class="title">Review</td><p>the note</p></html>'


@pytest.mark.parametrize("servers", AIMS)
def test_its_sites_are_valid(servers, tmp_path):
    assert len(design_of(load(write_project(tmp_path, servers)).site).servers) == servers


@pytest.mark.parametrize(
    ("page", "queries", "problem"),
    [
        (PAGE.replace("user1", "user12"), 10, "lacks Signed in as user1"),
        (PAGE.replace("the note", "an older note"), 10, "lacks the note"),
        (PAGE.removesuffix("</html>"), 10, "lacks </html>"),
        (PAGE, 9, "made 9 queries"),
    ],
)
def test_only_the_whole_page_of_the_user_counts(page, queries, problem):
    require_page(PAGE, 10, "user1", "the note")
    with pytest.raises(UserError, match=problem):
        require_page(page, queries, "user1", "the note")


def measured(servers, requests):
    turn = Turn(10, [0.1] * requests, Counter(workers=1_000_000))
    return Measured(servers, turn, turn, [turn])


def test_three_servers_are_compared_with_three_times_the_plain_server():
    headline = next(rows(measured(3, 240), measured(1, 100)))
    assert (headline.measured, headline.ok) == ("0.80 times, 0.80 to 0.80", False)
