"""What follows from what stands on the servers."""

from __future__ import annotations

from typing import Any

import pytest

from colonnade.model.site import Role, Server
from colonnade.operations.deploy.record.fleet_state import (
    AppState,
    Generation,
    Intent,
    ServerAppState,
    Slot,
    Worker,
)
from colonnade.operations.deploy.record.history import irreversible_since, last_live, previous

NOTHING: dict[str, Any] = {}


RESTS = Slot(Generation(""), False, {})
OLD, NEW = Generation("old"), Generation("new")


def serving(release: str, state: str = "active", retired: bool = False) -> Slot:
    return Slot(Generation(release), retired, {"colonnade-web@1.service": Worker(state, 0, release)})


def standing(name: str, current: str, started: str, **changes: Any) -> ServerAppState:
    role = Role.APP if name.startswith("app") else Role.WEB
    fields: dict[str, Any] = {
        "releases": {"old": {"revision": "v1"}, "new": {"revision": "v2"}},
        "slots": (serving(started), RESTS) if role is Role.APP else (),
        "processes": {},
        "intent": None,
        "history": (),
        "migrating": False,
        "python": "3.13",
        "machine": "x86_64",
    }
    return ServerAppState(Server(name, "10.0.0.1", frozenset({role})), current, **{**fields, **changes})


def line(release: str, result: str = "live", irreversible: bool = False) -> dict[str, Any]:
    return {"release": release, "result": result, "irreversible": irreversible, "at": f"at {release}", "who": "me"}


def test_a_worker_that_was_not_restarted_does_not_run_the_release() -> None:
    assert standing("app1", "new", "new").runs(NEW)
    assert not standing("app1", "new", "old").runs(NEW)
    assert not standing("app1", "old", "old").runs(NEW)
    failed = (serving("new", state="activating"), RESTS)
    assert not standing("app1", "new", "new", slots=failed).runs(NEW)


def test_a_release_runs_once_the_one_before_gets_no_more_requests() -> None:
    new = serving("new")
    assert not standing("app1", "new", "", slots=(serving("old"), new)).runs(NEW)
    assert standing("app1", "new", "", slots=(serving("old", retired=True), new)).runs(NEW)


def test_which_workers_get_the_next_release() -> None:
    def chosen(release: str, *slots: Slot) -> int:
        return standing("app1", "old", "", slots=slots).slot_for(Generation(release), OLD)

    old, new, ends = serving("old"), serving("new"), serving("old", retired=True)
    assert chosen("new", old, RESTS) == 1
    assert chosen("next", ends, new) == 0
    # Back to what still runs: nothing has to start.
    assert chosen("old", new, ends) == 1
    assert chosen("old", old, new) == 0
    # An interrupted deploy of `new` has left both in rotation, and `old` serves for sure.
    assert chosen("next", old, new) == 1


def test_live_is_what_the_record_names_or_what_an_unfinished_deploy_began_with() -> None:
    history = (change("old", 12, 1), change("new", 9, 2))
    returned = [standing(name, "old", "old", history=history[:1]) for name in ("app1", "app2")]
    assert AppState((*returned, standing("app3", "new", "new", history=history))).live == "new"
    intent = Intent("new", "old", "me", "2026-01-01T00:00:00Z")
    half = AppState((standing("app1", "new", "new", intent=intent), standing("app2", "new", "old")))
    assert half.live == "old"
    assert [state.server.name for state in half.remaining(half.generations("new"))] == ["app2"]
    assert AppState((standing("app1", "", ""),)).live == ""


def test_complete_means_everywhere_and_nothing_unfinished() -> None:
    both = (standing("app1", "new", "new"), standing("web1", "new", ""))
    assert AppState(both).complete("new")
    assert not AppState((*both, standing("web2", "old", ""))).complete("new")
    intent = Intent("new", "old", "me", "2026-01-01T00:00:00Z")
    assert not AppState((*both, standing("app2", "new", "new", intent=intent))).complete("new")


def test_a_release_is_kept_when_every_app_server_has_it() -> None:
    state = AppState((standing("app1", "new", "new"), standing("app2", "new", "new", releases={"new": NOTHING})))
    assert list(state.kept) == ["new"]
    assert state.kept["new"]["revision"] == "v2"


def test_previous_is_what_was_live_before_and_is_kept() -> None:
    history = [line("a"), line("b"), line("bad", "failed: app1: x"), line("c")]
    assert previous(history, "c", ["a", "b", "bad", "c"]) == "b"
    assert previous(history, "c", ["a", "c"]) == "a"
    assert previous(history, "c", ["c"]) is None
    assert last_live(history, ["a", "bad", "c"]) == ["c", "a", "bad"]


def test_what_has_no_way_back_is_what_came_after() -> None:
    history = [line("a"), line("b", irreversible=True), line("c")]
    assert irreversible_since(history, "a") == ["b"]
    assert irreversible_since(history, "b") == []
    # Also one that failed afterwards: its migration was made.
    assert irreversible_since([line("a"), line("b", "failed: x", irreversible=True)], "a") == ["b"]


def change(release: str, hour: int, number: int = 0) -> dict[str, Any]:
    """Returns the line of a deploy. Without a number it is as 0.4.0 stored it."""
    return {**line(release), "at": f"2026-01-01T{hour:02}:00:00Z", **({"number": number} if number else {})}


def intent_at(target: str, base: str, hour: int, number: int = 0) -> Intent:
    return Intent(target, base, "me", f"2026-01-01T{hour:02}:00:00Z", number=number)


@pytest.mark.parametrize("numbers", [(1, 2, 3), (0, 0, 0), (0, 0, 1), (1, 2, 0)])
def test_an_interrupted_deploy_counts_after_a_deploy_from_a_clock_that_is_ahead(numbers):
    history = (change("a", 9, numbers[0]), change("b", 12, numbers[1]))
    intent = intent_at("c", "b", 11, numbers[2])
    state = AppState(tuple(standing(name, "c", "c", history=history, intent=intent) for name in ("app1", "app2")))
    assert (state.intent, state.live) == (intent, "b")


@pytest.mark.parametrize(
    ("intent", "later"),
    [
        (intent_at("b", "a", 12, 2), change("c", 11, 3)),
        (intent_at("b", "a", 12, 2), change("c", 11, 2)),
        (intent_at("b", "a", 10), change("c", 11)),
        (intent_at("b", "a", 10), change("c", 11, 1)),
    ],
)
def test_the_intent_of_a_server_that_missed_a_later_change_does_not_count(intent, later):
    first = change("a", 9, 1 if intent.number else 0)
    away = standing("app1", "a", "a", history=(first,), intent=intent)
    state = AppState((away, standing("app2", "c", "c", history=(first, later))))
    assert (state.intent, state.with_outdated_intent) == (None, (away.server,))


def test_the_newest_intent_has_the_highest_number_and_the_next_change_a_higher_number():
    older, newer = intent_at("b", "a", 12, 2), intent_at("c", "a", 11, 3)
    state = AppState((standing("app1", "a", "a", intent=older), standing("app2", "a", "a", intent=newer)))
    assert (state.intent, state.next_number) == (newer, 4)
    assert AppState((standing("app1", "a", "a", history=(change("a", 9),)),)).next_number == 1


def test_the_history_has_the_changes_that_the_server_with_most_lines_has_missed():
    old, a, b, c, d = change("old", 8), change("a", 9, 1), change("b", 14, 2), change("c", 11, 3), change("d", 10, 4)
    state = AppState((standing("app1", "c", "c", history=(old, a, c)), standing("app2", "d", "d", history=(b, d))))
    assert state.history == (old, a, b, c, d)
    by_older = change("e", 7)
    missed = standing("app1", "e", "e", history=(old, a, by_older))
    assert AppState((missed, standing("app2", "e", "e", history=(b, by_older)))).history == (old, a, b, by_older)
    without_numbers = standing("app1", "a", "a", history=(old, change("a", 9)))
    assert AppState((without_numbers, standing("app2", "a", "a", history=(a,)))).history == without_numbers.history
