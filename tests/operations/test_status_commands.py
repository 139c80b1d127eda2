"""How many SSH commands a look at drains, maintenance and unfinished changes takes."""

import asyncio
import subprocess
from dataclasses import dataclass, field
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from colonnade.apply.drain import status as drains
from colonnade.model.site import Role
from colonnade.observe import unfinished_changes
from colonnade.operations import status
from colonnade.remote.connection import Result
from colonnade.remote.fleet import Fleet
from tests.readings import all_well
from tests.sites import VAULT, designed

LAYOUT = designed("guestbook").layout
APP = LAYOUT.site.apps[0].name


@dataclass
class Shell:
    server: object
    scripts: list = field(default_factory=list)

    async def run(self, script):
        self.scripts.append(script)
        return Result(0, subprocess.check_output(["/bin/sh", "-c", script]), b"")  # noqa: ASYNC221


@pytest.fixture
def fleet(monkeypatch):
    """A site in maintenance, whose servers are all drained, and whose restart is unfinished."""
    monkeypatch.setattr(drains, "READ_MAINTENANCE", f"echo maintenance {APP}")
    monkeypatch.setattr(drains, "drained_by_operator", lambda drain: "true")
    apps = {APP: {"is_attended": False, "intent": {}, "live_number": 0, "changes": ["restart"]}}
    monkeypatch.setattr(
        unfinished_changes,
        "ask",
        AsyncMock(return_value={"operations": [], "holder": "", "apps": apps, "last_apply": [0, True]}),
    )
    return Fleet({server.name: Shell(server) for server in LAYOUT.site.servers})


def test_status_reads_drains_and_maintenance_with_one_command_and_marks_with_one_step(fleet, monkeypatch):
    session = SimpleNamespace(layout=lambda: LAYOUT, site=LAYOUT.site, loaded=SimpleNamespace(is_lab=False))
    session.visitor_cas, session.vault = None, VAULT
    monkeypatch.setattr(status, "run_probes", AsyncMock(return_value=all_well(LAYOUT.site)))
    monkeypatch.setattr(status, "check_from_outside", AsyncMock(return_value=()))
    seen = asyncio.run(status.read_site_status(session, fleet))
    assert seen.planned.maintenance == (APP,) and ("app", "app2") in seen.planned.drained
    assert "is unfinished: colonnade restart" in seen.reasons[-1]
    assert max(len(shell.scripts) for shell in fleet.remotes.values()) == 1
    asked = [call.args[0].server.name for call in unfinished_changes.ask.await_args_list]
    assert sorted(asked) == ["app1", "app2", "web1", "web2"]


def test_only_load_balancers_are_asked_for_maintenance(fleet):
    assert asyncio.run(drains.apps_in_maintenance(LAYOUT, fleet)) == (APP,)
    asked = {name: shell.scripts for name, shell in fleet.remotes.items() if shell.scripts}
    assert asked == {server.name: [drains.READ_MAINTENANCE] for server in LAYOUT.with_role(Role.LB)}
