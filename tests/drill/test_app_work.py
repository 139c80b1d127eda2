"""A drill asks the app whether it has done the writes that it accepted."""

import asyncio

import pytest

from colonnade.drill.checker import work
from colonnade.drill.history import Operation, Result
from colonnade.drill.judgement.verdict import Verdict
from colonnade.drill.report.summary import is_tally
from colonnade.drill.workload.app_work import PATIENCE, await_keys
from tests import virtual_time

WRITES = [Operation("c1", "http.post", key, 200, 0, 0, 1, Result.OK) for key in "ab"]


@pytest.mark.parametrize(
    ("status", "of_unsent_key", "verdict", "text"),
    [
        (200, 404, Verdict.PASS, "2 accepted writes, all done by the app"),
        (404, 404, Verdict.FAIL, "the app has not done 1 of 2 accepted writes"),
        (500, 404, Verdict.UNKNOWN, "done answers neither 200 nor 404 for 1 of 2 accepted writes"),
        (200, 200, Verdict.UNKNOWN, "done answers 200 for a key that was never sent: expected 404"),
    ],
)
def test_the_verdict_follows_the_pages_answers(status, of_unsent_key, verdict, text):
    finding = work.check(WRITES, {"a": 200, "b": status}, of_unsent_key)
    assert (finding.verdict, finding.text, is_tally(finding)) == (verdict, text, False)


def test_without_the_page_the_report_shows_no_pass():
    assert is_tally(work.not_checked("web"))


def test_it_waits_while_the_backlog_shrinks_and_no_longer():
    done_at = {"a": 0.8 * PATIENCE, "b": 1.6 * PATIENCE, "c": 4 * PATIENCE}

    async def ask(key):
        return 200 if asyncio.get_running_loop().time() > done_at[key] else 404

    assert virtual_time.run(await_keys(list(done_at), ask, print)) == {"a": 200, "b": 200, "c": 404}
