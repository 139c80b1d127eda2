"""What changed between two looks, for the timeline."""

from __future__ import annotations

from dataclasses import replace

from colonnade.model.probe import Probe, Status
from colonnade.observe.dashboard.refresh import status_events
from colonnade.observe.dashboard.snapshot import Observation
from colonnade.observe.heartbeat import pending
from tests.observe.dashboard import stories
from tests.readings import spoiled


def between(before: Observation, after: Observation) -> list[tuple[str, str]]:
    return [(event.kind, event.text) for event in status_events(stories.seen(before), stories.seen(after))]


def moved(server: str, component: str, **facts: object) -> Observation:
    observation = stories.calm()
    return replace(observation, readings=spoiled(dict(observation.readings), server, component, Status.OK, "", **facts))


def test_nothing_happened() -> None:
    assert between(stories.calm(), stories.calm(at=stories.NOON + 1)) == []


def test_a_server_is_lost_and_comes_back() -> None:
    observation = stories.without(stories.calm(), "web1")
    assert between(stories.calm(), observation) == [("lost", "web1: no heartbeat")]
    assert between(observation, stories.calm()) == [("back", "web1 is seen")]


def test_what_prometheus_has_is_not_listed_a_second_time() -> None:
    before = moved("db1", "patroni", role="replica")
    after = replace(before, readings=spoiled(dict(before.readings), "db2", "patroni", Status.OK, "", role="primary"))
    assert between(stories.calm(), after) == []
    assert between(stories.calm(), moved("app2", "app", release="r2")) == []


def test_an_address_moves() -> None:
    both = moved("lb2", "keepalived", addresses=("203.0.113.10", "203.0.113.11"))
    assert between(stories.calm(), both) == [("address", "203.0.113.10 is held by lb1 and lb2")]


def test_what_is_seen_for_the_first_time_has_not_just_happened() -> None:
    calm = stories.calm()
    unasked = pending((Probe("base", "disk", "true"),))
    beginning = replace(calm, readings={**calm.readings, "db1": unasked, "lb1": unasked})
    assert between(beginning, stories.calm()) == []
    assert between(stories.without(stories.calm(), "db1", "lb1"), stories.calm()) != []


def test_an_operator_who_sees_nobody_tells_of_no_loss() -> None:
    assert between(stories.calm(), stories.blind()) == []
    assert between(stories.blind(), stories.calm()) == []
