"""What a deploy asks of three servers. Each step waits for the last, so each is a round trip for the operator."""

from collections import Counter

import pytest

from colonnade.operations.deploy import server_steps
from colonnade.operations.deploy.gate_route import Route
from tests.operations.deploy.interrupted_site import make_site

# These repeat for as long as a check lasts.
POLLS = ("read_states", "/healthz")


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
        **dict.fromkeys((*once.split(), "add_to_history", "prune_releases"), 1),
        "write_intent": 2,
        # At the beginning, in the server's turn, and for the pruning.
        "survey": 3,
        # For the turns of all three servers. The second server's workers start early, and are held back twice.
        "operator drains": 3,
        "/": 2 * 3,
        "back": 2 * 3,
        "out": 2 * 3 + 1,
    }


def test_the_new_workers_of_a_server_that_an_operator_has_drained_stay_drained(site, monkeypatch):
    async def without_those_of_b(fleet, drains):
        return tuple(drain for drain in drains if drain.server != "b")

    monkeypatch.setattr(server_steps, "without_operator_drains", without_those_of_b)
    site.deploy()
    site.world.pass_time(3600)
    assert [{server for server, _ in reached} for reached in site.reached()] == [{"a", "c"}] * 3
