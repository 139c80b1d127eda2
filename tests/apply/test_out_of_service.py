"""Every command takes a server out of service in the same order."""

import asyncio
from dataclasses import dataclass, field, replace
from functools import partial

import pytest

from colonnade.apply import execute, steps
from colonnade.apply.decommission import execute as decommission
from colonnade.apply.decommission.execute import Decommission
from colonnade.apply.decommission.plan import plan_removals, stopped_apps
from colonnade.apply.drain import out_of_service
from colonnade.apply.drain.out_of_service import IS_CLOSING, OutOfService
from colonnade.apply.drain.plan import drains_before_reload, drains_of
from colonnade.apply.execute import Execution
from colonnade.apply.plan import make_plan
from colonnade.errors import UserError
from colonnade.model.component import Objection
from colonnade.model.plan import Change, Plan
from colonnade.model.progress import Progress
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet
from tests.apply.fleet import fleet_of
from tests.apply.world import applied, carry_out, machines, read
from tests.readings import all_well
from tests.sites import design_of, designed, example, without

SITE, DESIGN = example("guestbook"), designed("guestbook")


@dataclass
class Servers:
    events: list[str] = field(default_factory=list)
    objections: list[Objection] = field(default_factory=list)
    """One for each look. The last one stays if `stuck`."""
    stuck: bool = False
    failing: str = ""
    lines: list[str] = field(default_factory=list)
    fleet: Fleet = field(default_factory=lambda: fleet_of(DESIGN))

    @property
    def progress(self):
        return Progress(lambda server, text: self.lines.append(text))

    def objection(self, *_):
        self.events.append("may it stop?")
        return self.objections[0] if self.stuck else (self.objections.pop(0) if self.objections else None)

    async def run(self, words, stdin=b""):
        event = "closed?" if words == IS_CLOSING else "close" if "end-workers" in words else words
        self.events.append(event)
        return Result(int(event in ("closed?", self.failing)), b"", b"503 no candidate")

    def noting(self, event, answer=None):
        async def call(*_, **__):
            self.events.append(event)
            return answer

        return call


@pytest.fixture
def servers(monkeypatch):
    servers = Servers()

    async def run_probes(*_, **__):
        return all_well(SITE)

    async def all_drains(fleet, drains):
        return tuple(drains)

    for module in (out_of_service, execute):
        monkeypatch.setattr(module, "run_probes", run_probes)
        monkeypatch.setattr(module, "drain_servers", servers.noting("drain"))
    monkeypatch.setattr(out_of_service, "stop_objection", servers.objection)
    monkeypatch.setattr(out_of_service, "wait_until_idle", servers.noting("idle?", True))
    monkeypatch.setattr(out_of_service, "POLL_SECONDS", 0)
    monkeypatch.setattr(execute, "without_operator_drains", all_drains)
    monkeypatch.setattr(execute, "undrain_servers", servers.noting("undrain"))
    monkeypatch.setattr(steps, "follow", servers.noting("steps"))
    monkeypatch.setattr(Remote, "run", servers.run)
    return servers


def take_out(servers, name, apps=()):
    server = SITE.by_name[name]
    outage = OutOfService(DESIGN.layout, server, (), drains_of(DESIGN.layout, server), apps, servers.progress)
    return asyncio.run(outage.take_out(servers.fleet, 300))


def test_a_primary_moves_before_the_drain(servers):
    servers.objections = [Objection("db1 is the primary", "switch")] * 2
    assert take_out(servers, "db1")
    assert servers.events == [
        "may it stop?",
        "switch",
        "may it stop?",
        "may it stop?",
        "drain",
        "may it stop?",
        "idle?",
    ]
    assert servers.lines == ["db1 is the primary: switchover first"]


def test_a_switchover_that_fails_says_why(servers, monkeypatch):
    monkeypatch.setattr(out_of_service, "RECOVERY_SECONDS", 0)
    servers.objections, servers.stuck, servers.failing = [Objection("db1 is the primary", "switch")], True, "switch"
    with pytest.raises(UserError, match="db1 is the primary") as caught:
        take_out(servers, "db1")
    assert caught.value.detail == "503 no candidate"
    assert servers.lines[-1] == "the switchover failed: 503 no candidate"
    assert "drain" not in servers.events


def test_connections_that_cannot_be_closed_are_an_error(servers):
    servers.failing = "close"
    with pytest.raises(UserError, match="the connections of web cannot be closed"):
        take_out(servers, "app1", SITE.apps)


def test_the_workers_of_the_last_release_end_before_their_server_is_undrained(servers):
    plan = Plan((("app",),), (Change("app1", "app", "restart", "colonnade-web@1.service", stops=True),))
    assert asyncio.run(Execution(DESIGN, plan, servers.fleet, servers.progress, None).run()) == {}
    assert servers.events[-4:] == ["idle?", "closed?", "steps", "undrain"]


def test_an_apply_undrains_what_it_has_restarted(servers):
    plan = Plan((("nginx",),), (Change("web1", "nginx", "restart", "nginx.service", stops=True),))
    assert asyncio.run(Execution(DESIGN, plan, servers.fleet, servers.progress, None).run()) == {}
    assert servers.events == ["may it stop?", "drain", "may it stop?", "idle?", "steps", "undrain"]


@pytest.mark.parametrize(
    ("server", "component", "events"),
    [("web1", "nginx", ["drain", "steps", "undrain"]), ("lb1", "haproxy", ["steps"])],
)
def test_only_a_reload_that_closes_idle_connections_needs_a_drain(servers, server, component, events):
    plan = Plan(((component,),), (Change(server, component, "reload", f"{component}.service"),))
    assert asyncio.run(Execution(DESIGN, plan, servers.fleet, servers.progress, None).run()) == {}
    assert servers.events == events


def test_web_servers_of_one_zone_reload_one_after_the_other(servers):
    """If all are drained, the load balancers send requests to all."""
    design = design_of(replace(SITE, servers=tuple(replace(server, zone="fsn1") for server in SITE.servers)))
    plan = Plan((("nginx",),), tuple(Change(name, "nginx", "reload", "nginx.service") for name in ("web1", "web2")))
    assert asyncio.run(Execution(design, plan, servers.fleet, servers.progress, None).run()) == {}
    assert servers.events == ["drain", "steps", "undrain"] * 2


def test_the_only_web_server_is_not_drained_for_a_reload():
    layout = design_of(without(example("trio"), "b", "c")).layout
    assert (
        drains_before_reload(layout, layout.site.by_name["a"], [Change("a", "nginx", "reload", "nginx.service")]) == ()
    )


def removal_of(name):
    running = machines(DESIGN)
    running["app2"].releases = {"web": "a" * 12}
    carry_out(make_plan(DESIGN, read(running)), running)
    target = design_of(without(SITE, name))
    (removal,) = plan_removals(DESIGN, target, read(running))
    return target, removal


def test_a_removal_closes_open_connections_before_the_workers_stop(servers):
    target, removal = removal_of("app2")
    asyncio.run(Decommission(DESIGN, target, (removal,), servers.fleet, servers.progress, None)._remove(removal))
    assert servers.events == ["may it stop?", "drain", "may it stop?", "close", "idle?", "closed?", "steps"]


def test_a_removed_server_is_undrained_once_the_others_have_forgotten_it(servers, monkeypatch):
    """A new server may get its name."""
    target, removal = removal_of("db3")
    actual = read(machines(DESIGN))
    monkeypatch.setattr(decommission, "read", servers.noting("read", (actual, {})))
    monkeypatch.setattr(decommission, "undrain_servers", servers.noting("undrain"))
    monkeypatch.setattr(Decommission, "_execute", servers.noting("apply", {}))
    monkeypatch.setattr(Decommission, "_remove", servers.noting("remove"))
    assert (
        asyncio.run(Decommission(DESIGN, target, (removal,), servers.fleet, servers.progress, None).run(actual)) == {}
    )
    assert servers.events == ["apply", "read", "apply", "remove", "read", "apply", "undrain", "steps", "apply"]


def test_the_monitors_forget_a_server_before_it_stops(servers, monkeypatch):
    target, removal = removal_of("app2")
    monkeypatch.setattr(decommission, "read", servers.noting("read", (read(applied("guestbook")[0]), {})))
    plan = asyncio.run(Decommission(DESIGN, target, (removal,), servers.fleet, servers.progress, None)._plan_monitors())
    assert {(change.component, change.action) for change in plan.changes} == {
        ("prometheus", "change"),
        ("prometheus", "reload"),
    }


def test_a_resumed_removal_restarts_no_worker():
    _, removal = removal_of("app2")
    rest = tuple(change for change in removal.stops if change.target != "web")
    assert (stopped_apps(SITE, removal), stopped_apps(SITE, replace(removal, stops=rest))) == (SITE.apps, ())


def test_a_server_that_does_not_answer_has_not_closed_its_connections(monkeypatch):
    async def run(*_):
        raise ConnectionResetError

    monkeypatch.setattr(Remote, "run", run)
    assert not asyncio.run(out_of_service.wait_until_closed(fleet_of(DESIGN), SITE.by_name["app1"], 0))


def test_a_server_that_does_not_answer_is_not_idle(monkeypatch):
    async def run(*_):
        raise ConnectionResetError

    monkeypatch.setattr(Remote, "run", run)
    drains = drains_of(DESIGN.layout, SITE.by_name["app1"])
    assert not asyncio.run(out_of_service.wait_until_idle(fleet_of(DESIGN), drains, 0))


def test_a_switchover_may_be_a_step(servers, monkeypatch):
    async def ask(remote, step, *arguments):
        raise UserError(remote.server.name, step(*arguments))

    monkeypatch.setattr(out_of_service, "ask", ask)
    servers.objections = [Objection("db1 is the cache's primary", partial(str.upper, "no replica"))]
    assert take_out(servers, "db1")
    assert servers.lines[-1] == "the switchover failed: NO REPLICA"
