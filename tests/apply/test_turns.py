"""Who goes at once, and who waits for a turn."""

from __future__ import annotations

import asyncio
from itertools import chain

from colonnade.apply.execute import Execution, split_unused
from colonnade.apply.plan import make_plan
from colonnade.components.pgbackrest.configuration import CONFIG
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.model.plan import Change
from tests.apply.world import applied, carry_out, machines, read
from tests.sites import design_of, example, with_options, without

FRESH = Change("db1", "databases", "run", "roles", first=True)
USED = Change("db1", "patroni", "run", "cluster configuration")
NEW = Change("db2", "patroni", "start", "patroni.service", first=True)
FILE = Change("db3", "haproxy", "change", "/etc/haproxy/haproxy.cfg", first=True)
RELOAD = Change("db3", "haproxy", "reload", "haproxy.service")


def test_a_component_that_nothing_uses_yet_waits_for_no_turn_of_another_on_the_same_server() -> None:
    first, rest = split_unused({"db1": (FRESH, USED), "db2": (NEW,)})
    assert first == {"db1": (FRESH,), "db2": (NEW,)}
    assert rest == {"db1": (USED,)}


def test_the_steps_of_one_component_stay_together_and_in_order() -> None:
    assert split_unused({"db3": (FILE, RELOAD)}) == ({}, {"db3": (FILE, RELOAD)})


def test_nothing_is_nothing() -> None:
    assert split_unused({}) == ({}, {})


def test_all_servers_make_the_roles_at_once():
    """In turn, a replica would wait for a primary that waits for its own turn."""
    world, design = applied("trio")
    for machine in world.values():
        machine.manifest["tasks"].clear()
    at_once, _ = split_unused(make_plan(design, read(world)).of(("databases",)))
    assert at_once.keys() == world.keys()


def test_databases_that_must_restart_let_a_new_replica_in_before_it_starts(monkeypatch):
    """The replica would wait for its copy, and the restarts for the replica."""
    before = design_of(without(example("trio"), "b", "c"))
    design = design_of(with_options(example("trio"), PatroniOptions(settings={"max_connections": 321})))
    world, done = machines(design) | machines(before), []
    carry_out(make_plan(before, read({"a": world["a"]})), world)
    world["a"].design = design.servers["a"]

    def planned():
        return [c.action for c in make_plan(design, read(world)).changes if c.server == "a" and is_patroni(c)]

    def is_patroni(change):
        return change.target == "patroni.service"

    async def perform(_, changes):
        for change in (change for change in chain(*changes.values()) if change.step["op"] != "prepare-units"):
            world[change.server].perform(change)
            if is_patroni(change):
                done.append((change.server, change.action, planned()))

    monkeypatch.setattr(Execution, "_apply", perform)
    monkeypatch.setattr(Execution, "_in_turn", perform)
    asyncio.run(Execution(design, make_plan(design, read(world)), None, None, None).run())
    # After an interruption, the next apply would still restart it.
    pending = ["restart"]
    assert done == [("a", "reload", pending), ("b", "start", pending), ("c", "start", pending), ("a", "restart", [])]


def test_a_new_keeper_makes_its_first_backup_when_every_database_archives_to_it(monkeypatch):
    """Any database may be the primary, and the backup waits for the primary's WAL."""
    world, _ = applied("guestbook")
    design, done = design_of(without(example("guestbook"), "db1")), []
    plan = make_plan(design, {name: state for name, state in read(world).items() if name != "db1"})

    async def note(_, changes):
        done.extend(change for change in chain(*changes.values()) if change.component == "pgbackrest")

    monkeypatch.setattr(Execution, "_apply", note)
    monkeypatch.setattr(Execution, "_in_turn", note)
    asyncio.run(Execution(design, plan, None, None, None).run())
    assert {change.server for change in done if CONFIG in change.target.split()} == {"db2", "db3"}
    assert [(change.server, change.target) for change in done[-2:]] == [
        ("db2", "first backup"),
        ("db3", "first backup"),
    ]
