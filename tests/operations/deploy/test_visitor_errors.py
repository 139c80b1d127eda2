"""A command that changes an app names the errors that visitors get afterwards."""

from __future__ import annotations

from dataclasses import replace
from unittest.mock import AsyncMock

import pytest

from colonnade.cli.common import session as cli_session
from colonnade.observe.visitors import errors_verdict
from colonnade.observe.visitors.errors_verdict import Periods, failing_pages, has_seen_enough
from colonnade.operations.deploy import restart, rollback
from colonnade.operations.deploy.visitors import visitor_errors
from colonnade.operations.deploy.visitors.visitor_log import VisitorLog
from tests.operations.test_apply_guards import SPEC
from tests.operations.test_one_question import Terminal


def home(requests, failures=0):
    return ("a-1", "GET /", requests, failures)


def pay(requests, failures=0):
    return ("a-1", "POST /pay", requests, failures)


def products(count, failures, period):
    return [("a-1", f"GET /products/{period}-{number}", 1, failures) for number in range(count)]


CASES = {
    "all is well": (Periods([home(99)], [home(20)], [home(4)]), ""),
    "a wrong variable breaks a page": (
        Periods([home(99), pay(60)], [home(20), pay(12, 5)], [home(4), pay(3, 3)]),
        "new: 3 of 3 requests for POST /pay failed after the apply, and 0 of 60 in the minute before it",
    ),
    "the page was broken before": (
        Periods([pay(60, 60)], [pay(50, 50)], [pay(2, 2)]),
        "old: 2 of 2 requests for POST /pay failed after the apply, and 60 of 60",
    ),
    "slug pages break, while the old workers' errors end": (
        Periods(
            [home(99), *products(50, 0, "x")],
            [home(20, 9), *products(9, 1, "y")],
            [home(4), *products(4, 1, "z")],
        ),
        "new: 4 of 4 requests for pages like GET /products/z-3 failed after the apply, and 0 of 50",
    ),
    "a rare page has failed, and nobody has asked since": (
        Periods([home(99)], [home(20), pay(1, 1)], [home(4)]),
        "new: 1 of 1 requests for POST /pay failed during the apply, and there was none in",
    ),
    "a page breaks at the very end, on a busy site": (
        Periods([pay(9000)], [pay(9000)], [pay(50, 50)]),
        "new: 50 of 50",
    ),
    "a rollback returns to a bug of a minute ago": (Periods([pay(60, 50)], [pay(40, 9)], [pay(9, 9)]), "old: 9 of 9"),
    "a flaky page breaks": (Periods([pay(60, 3)], [pay(12, 1)], [pay(5, 5)]), "new: 5 of 5"),
    "the proxy refuses a page": (Periods([pay(60)], [], [("", "POST /pay", 8, 8), pay(8)]), "new: 8 of 16"),
    "a flaky page stays flaky": (Periods([pay(60, 6)], [pay(12, 2)], [pay(5, 1)]), ""),
    "one more error on a site that always has some": (Periods([home(99, 2)], [pay(1, 1)], [home(4)]), ""),
    "a switchover has failed some requests": (Periods([home(99)], [home(20, 8)], [home(4)]), ""),
    "a hotfix repairs the page": (Periods([pay(60, 60)], [pay(50, 40)], [pay(9, 1)]), ""),
    "a tiny share fails": (Periods([home(9000)], [home(9000, 9)], [home(900, 1)]), ""),
}


@pytest.mark.parametrize("case", CASES)
def test_the_pages_that_fail_now_are_named(case):
    periods, words = CASES[case]
    lines = [f"{'new' if page.is_new else 'old'}: {page.describe('apply')}" for page in failing_pages(periods)]
    assert [line[: len(words)] for line in lines] == ([words] if words else [])


@pytest.mark.parametrize(
    ("periods", "seconds"),
    [
        pytest.param(Periods([]), 0, id="no visitors"),
        pytest.param(Periods([home(99)], [home(20)], [home(4)]), 2, id="no errors"),
        pytest.param(Periods([pay(99)], [], [pay(4, 4)]), 2, id="clear errors"),
        pytest.param(Periods([home(99)], [pay(1, 1)], [home(4)]), 6, id="a rare page has failed"),
    ],
)
def test_a_command_waits_only_for_what_is_unclear(periods, seconds):
    assert next(elapsed for elapsed in range(60) if has_seen_enough(periods, elapsed)) == seconds


def printed_by(steps, monkeypatch, words, releases):
    """Runs a command after which all requests fail, on servers with these releases. Returns its lines."""
    terminal, printed = Terminal(steps), []
    terminal.actual = {name: replace(actual, releases=releases) for name, actual in terminal.actual.items()}
    steps.spec.write_text(SPEC + "drain = 77\n")
    for module, step in ((restart, "restart_app"), (rollback, "return_to")):
        steps.around(module, "recorded_run", AsyncMock())
        steps.note(module, step, "r1", lambda *_: "deploy")

    async def read(log):
        return [pay(5, 5 if {"deploy", "execute"} & set(terminal.seen) else 0)]

    monkeypatch.setattr(VisitorLog, "read", read)
    monkeypatch.setattr(cli_session, "print_progress", printed.append)
    for module in (errors_verdict, visitor_errors):
        monkeypatch.setattr(module, "LOOK_EVERY", 0.01)
    terminal.run(*words)
    assert {"deploy", "execute"} & set(terminal.seen)
    return printed


@pytest.mark.parametrize("words", [("deploy",), ("apply", "--yes"), ("restart",), ("rollback", "--app", "web")])
def test_each_command_warns_of_new_errors_and_ends_with_0(steps, monkeypatch, words):
    printed = printed_by(steps, monkeypatch, words, {"web": "r0"})
    warning = f"warning: visitors of web get new errors: 5 of 5 requests for POST /pay failed after the {words[0]}"
    assert any(line.startswith(warning) for line in printed), printed


def test_apply_blames_no_setting_for_the_errors_of_an_app_without_a_release(steps, monkeypatch):
    assert not [line for line in printed_by(steps, monkeypatch, ("apply", "--yes"), {}) if "errors" in line]


def test_a_first_release_is_not_blamed_for_the_errors_from_before_it_was_live(steps, monkeypatch):
    terminal, printed, unread = Terminal(steps), [], [[pay(5, 5)]]
    terminal.app_state.live = ""

    async def read(log):
        return unread.pop() if unread and "deploy" in terminal.seen else []

    monkeypatch.setattr(VisitorLog, "read", read)
    monkeypatch.setattr(cli_session, "print_progress", printed.append)
    for module in (errors_verdict, visitor_errors):
        monkeypatch.setattr(module, "LOOK_EVERY", 0.01)
        monkeypatch.setattr(module, "LONGEST", 0.05)
    terminal.run("deploy")
    assert not unread
    assert not [line for line in printed if "errors" in line]
