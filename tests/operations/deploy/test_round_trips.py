"""What a deploy asks of three servers, and for how many answers it waits in a row."""

import asyncio
from collections import Counter

import pytest

from colonnade.operations.deploy.gates.gate_route import Route
from colonnade.operations.deploy.servers import server_steps
from colonnade.remote import agent
from tests.operations.deploy.fleet import FakeRemote
from tests.operations.deploy.interrupted_site import make_site

# These repeat for as long as a check lasts.
POLLS = ("read_states", "/healthz")
DRAINS = ("drain_servers", "hold_back_workers", "replace_workers", "undrain_servers", "without_operator_drains")


@pytest.fixture
def site(tmp_path, monkeypatch):
    site = make_site(3, tmp_path, monkeypatch)
    site.write(main="1")
    site.deploy()
    site.write(main="2")
    yield site
    site.world.disconnect()


def test_a_deploy_of_a_changed_line_asks_nothing_twice(site, monkeypatch):
    send, read_drains, log = Route.send, server_steps.without_operator_drains, site.world.log

    async def note_pages(route, requests, within):
        log.append(f"c: {requests[0][0]}")
        return await send(route, requests, within)

    async def note_drains(fleet, drains):
        log.append("c: operator drains")
        return await read_drains(fleet, drains)

    monkeypatch.setattr(Route, "send", note_pages)
    monkeypatch.setattr(server_steps, "without_operator_drains", note_drains)
    log.clear()
    site.deploy()
    steps = Counter(line.removeprefix("c: ") for line in log if line.startswith("c: "))
    once = "find_unknown_groups find_missing_files fill_layer add_release set_links start_release retire_workers"
    assert {step: count for step, count in steps.items() if step not in POLLS} == {
        **dict.fromkeys((*once.split(), "raise_number", "add_to_history", "prune_releases"), 1),
        "write_intent": 2,
        # At the beginning, and in the server's turn.
        "survey": 2,
        # For the turns of all three servers. The second server's workers start early, and are held back twice.
        "operator drains": 3,
        "/": 2 * 3,
        "back": 2 * 3,
        "out": 2 * 3 + 1,
    }


def test_a_deploy_of_a_changed_line_waits_for_few_answers_in_a_row(site, monkeypatch):
    """Counts from the first survey to the pruning, without polls. Requests that are under way together count once."""
    trips = []

    def delay(owner, function, name_of):
        call = getattr(owner, function)

        async def delayed(*arguments):
            if (name := name_of(*arguments)) and name not in POLLS:
                answered = len(trips)
                # All that can be sent without this answer is sent meanwhile.
                for _ in range(100):
                    await asyncio.sleep(0)
                trips.extend([name] * (len(trips) == answered))
            return await call(*arguments)

        monkeypatch.setattr(owner, function, delayed)

    delay(agent, "exchange", lambda remote, name, *rest: name)
    delay(FakeRemote, "feed", lambda *arguments: "fill_layer")
    delay(Route, "send", lambda route, requests, within: requests[0][0])
    for function in DRAINS:
        delay(server_steps, function, lambda fleet, drains, *rest, function=function: drains and function)
    site.deploy()
    # The early start of the second server's workers counts here, although the canary's watch hides it.
    before, turn, early_start, after = 8, 7, 4, 3
    assert len(trips) == before + 3 * turn + early_start + after, trips


def test_the_new_workers_of_a_server_that_an_operator_has_drained_stay_drained(site, monkeypatch):
    async def without_those_of_b(fleet, drains):
        return tuple(drain for drain in drains if drain.server != "b")

    monkeypatch.setattr(server_steps, "without_operator_drains", without_those_of_b)
    site.deploy()
    site.world.pass_time(3600)
    assert [{server for server, _ in reached} for reached in site.reached()] == [{"a", "c"}] * 3
