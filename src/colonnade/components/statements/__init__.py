"""What the apps' queries have cost over time, for `colonnade top`."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.shared.programs import python_program
from colonnade.components.shared.rendering import render
from colonnade.model.component import Component
from colonnade.model.layout import Layout
from colonnade.model.resources import Directory, File, Resource, Unit
from colonnade.model.site import Role, Server

STATEMENTS, SAVED_STATEMENTS = "/etc/colonnade/statements", "/var/lib/colonnade-statements"
SERVICE, TIMER = (f"/etc/systemd/system/colonnade-statements.{kind}" for kind in ("service", "timer"))


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    yield Directory(SAVED_STATEMENTS, "postgres", "postgres", 0o700)
    yield from python_program(STATEMENTS, "statements.statements")
    yield File(SERVICE, render("statements", SERVICE, program=STATEMENTS, folder=SAVED_STATEMENTS))
    yield File(TIMER, render("statements", TIMER))
    yield Unit("colonnade-statements.timer", reload_on=(TIMER,))


COMPONENT = Component(
    name="statements", roles=frozenset({Role.DB}), after=("databases",), resources=resources, rests_on_standby=True
)
