"""A server misses a command that is interrupted after each of its steps. Then that server returns, or is new.

The site has a second app, and a second operator whose clock is years behind.
"""

from __future__ import annotations

from itertools import pairwise, product

import pytest

from colonnade.model.drain import HOLD_SECONDS
from colonnade.operations.deploy import releases
from colonnade.operations.deploy.record import record_lines
from tests.operations.deploy.absent_site import add_second_app, apply, deploy, look, note, releases_running, survey
from tests.operations.deploy.interrupted_site import make_site
from tests.operations.deploy.snapshots import joined, restore, save
from tests.operations.deploy.test_interruptions import folder, named, run  # noqa: F401

pytestmark = [pytest.mark.long, pytest.mark.timeout(1200)]
COMMANDS = ("deploy", "rollback", "apply")


@pytest.fixture
def site(servers, folder, monkeypatch):  # noqa: F811
    site = make_site(servers, folder, monkeypatch)
    yield site
    site.world.disconnect()


def moments_without(site, server, command):
    """Returns the servers before each step of a command that does not reach this server, and at its end."""
    moments = []
    site.world.away, site.world.on_step = {server}, lambda: moments.append(save(site))
    run(site, command, "3")
    site.world.away, site.world.on_step = set(), lambda: None
    return joined([*moments, save(site)])


def become_second_operator(monkeypatch):
    for module in (releases, record_lines):
        monkeypatch.setattr(module, "now", lambda: "2020-01-01T00:00:00Z")
        monkeypatch.setattr(module, "own_name", lambda: "second@laptop")


def finish(site):
    """Types each command that `status` names, and returns the release and the color of all servers."""
    for _ in range(3):
        look(site)
        assert any(releases_running(site).values()), "all servers hold the app"
        commands = site.unfinished()
        if commands and commands[0] != "colonnade apply":
            site.type(commands[0])
        elif commands or any(note(site, server) for server in site.world.machines):
            apply(site)
        site.world.disconnect()
    assert not any(note(site, server) for server in site.world.machines)
    site.world.pass_time(HOLD_SECONDS)
    return site.require_finished()


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize(("servers", "absent"), [(2, "a"), (2, "b"), (3, "a")])
def test_a_server_that_returns_serves_nothing_old_and_the_named_commands_finish(site, absent, command, monkeypatch):
    for version in "12":
        deploy(site, version)
    api = add_second_app(site)
    before, of_api = site.require_finished(), releases_running(api)
    moments = moments_without(site, absent, command)
    goal = finish(site)
    assert goal != before
    become_second_operator(monkeypatch)
    for moment, following in product(moments, ("", "deploy", "bad deploy", "apply", "other app")):
        with named(moment.step, f"then {following}"):
            restore(site, moment)
            site.write(main="3")
            site.world.pass_time(HOLD_SECONDS)
            look(site)
            look(api)
            others = [name for name in site.world.machines if name != absent]
            assert all(map(site.running, others))
            if moment is moments[-1]:
                assert not site.running(absent)
            expected = of_api
            if following == "other app":
                running = releases_running(site)
                expected = dict.fromkeys(of_api, frozenset([deploy(api, "api 2")]))
                assert releases_running(site) == running
            elif following == "apply":
                apply(site)
            elif following:
                run(site, following, "4")
            if following == "bad deploy":
                site.write(main="3")
            result = finish(site)
            if following == "deploy":
                assert result[0] == site.built().release
            else:
                assert result in ((goal,) if moment is moments[-1] else (before, goal))
            assert releases_running(api) == expected


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("servers", [3])
def test_a_new_server_gets_what_is_live_and_not_what_the_first_server_has(site, command):
    site.world.away = {"c"}
    for version in "12":
        deploy(site, version)
    moments = []
    site.world.away, site.world.on_step = {"a", "c"}, lambda: moments.append(save(site))
    run(site, command, "3")
    site.world.away, site.world.on_step = set(), lambda: None
    for moment in joined([*moments, save(site)]):
        with named(moment.step):
            restore(site, moment)
            site.world.pass_time(HOLD_SECONDS)
            live, is_unfinished = site.world.machines["b"].current(), site.unfinished()
            apply(site)
            assert finish(site)[0] == live or is_unfinished


def change_without(site, absent, command, version):
    """Runs a command while a server is away, and returns the release that the operator has asked for."""
    site.world.away = {absent}
    look(site)
    if command == "rollback":
        release = site.rollback(survey(site).history[0]["release"])
        site.world.disconnect()
        return release
    return deploy(site, version if command == "deploy" else "first")


@pytest.mark.parametrize("with_key", [False, True])
@pytest.mark.parametrize("servers", [2])
def test_the_last_change_is_live_after_any_order_of_outages(site, with_key):
    """Each of three changes misses a or b. The last is also a deploy of the first release, or a rollback to it."""
    deploy(site, "first")
    site.with_key, start = with_key, save(site)
    for order, last in product(product("ab", repeat=3), ("deploy", "deploy of the first", "rollback")):
        with named(f"without {order}", f"at last a {last}"):
            restore(site, start)
            numbers = []
            for step, (absent, command) in enumerate(zip(order, ("deploy", "deploy", last), strict=True)):
                wanted = change_without(site, absent, command, str(step))
                numbers.append(max(line["number"] for line in survey(site).history))
            site.world.away, site.with_key = set(), False
            assert finish(site)[0] == wanted
            assert all(earlier < later for earlier, later in pairwise(numbers)), numbers
            site.with_key = with_key
