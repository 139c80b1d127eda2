"""An apply warns before it moves an app's workers to other ports."""

from __future__ import annotations

from dataclasses import replace

from colonnade.apply.side_effects import moved_workers
from colonnade.model.actual import Actual
from tests.apply.world import applied, read
from tests.sites import designed


def with_port(actual: Actual, port: int) -> Actual:
    return replace(actual, facts=replace(actual.facts, worker_ports={"web": port}))


def test_an_app_that_moves_is_named() -> None:
    world, _ = applied("guestbook")
    layout = designed("guestbook").layout
    servers = {name: actual for name, actual in read(world).items() if name.startswith("app")}
    assert not [*moved_workers(layout, servers)]
    assert not [*moved_workers(layout, {name: with_port(actual, 8001) for name, actual in servers.items()})]
    (text,) = moved_workers(layout, {name: with_port(actual, 8101) for name, actual in servers.items()})
    assert text.startswith("web does not serve until its workers have restarted: they move to port 8001")
