"""The manifest of an older and of a newer colonnade."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from colonnade.errors import UserError
from colonnade.model.actual import from_answer
from colonnade.model.site import Role
from colonnade.onhost.lib import manifest
from colonnade.operations.opening import secrets_revision
from colonnade.version import VERSION
from tests.apply.fleet import fleet_of
from tests.onhost.conftest import Agent
from tests.onhost.test_apply import TASK
from tests.sites import designed

OLD = {"tasks": {"test/old": {"component": "test", "stamp": "v1"}}}
SERVER = {"name": "a", "address": "10.0.0.1", "roles": ["db"]}


@pytest.fixture
def revise(agent: Agent, monkeypatch: pytest.MonkeyPatch) -> Callable[[], dict[str, str]]:
    """What commands do before they change something; every server has the agent's manifest."""

    async def ask(remote: Any, step: Any, path: str) -> Any:
        return step(str(agent.path("secrets-revision")))

    monkeypatch.setattr(secrets_revision, "ask", ask)
    return lambda: asyncio.run(secrets_revision.revisions(fleet_of(designed("guestbook"))))


def write(content: dict[str, Any]) -> None:
    Path(manifest.STATE).mkdir(exist_ok=True)
    Path(manifest.MANIFEST).write_text(json.dumps(content))


def test_an_older_manifest_is_taken_over(agent: Agent, revise: Callable[[], Any]) -> None:
    write(OLD)
    assert revise() == {}
    agent.act(TASK)
    written = json.loads(Path(manifest.MANIFEST).read_text())
    assert (written["version"], written["written_by"]) == (1, VERSION)
    assert set(written["tasks"]) == {"test/old", "test/roles"}


def test_a_newer_manifest_is_refused(revise: Callable[[], Any]) -> None:
    write({**OLD, "version": 9, "written_by": "1.4"})
    with pytest.raises(UserError, match=r"manifest.json was written by colonnade 1\.4: upgrade") as caught:
        revise()
    assert caught.value.where in designed("guestbook").servers
    assert caught.value.hint == f"install colonnade 1.4 or later; this is {VERSION}"


def test_new_fields_and_roles_of_servers_are_ignored() -> None:
    answer: dict[str, Any] = {"facts": {"memory": 1, "cpus": 1, "disk": 5}, "releases": {}, "manifest": {}}
    answer |= {"apps": {}, "files": {}, "directories": {}, "units": {}, "packages": [], "users": [], "ports": {}}
    (server,) = from_answer({**answer, "servers": [{**SERVER, "roles": ["db", "queue"], "rack": 7}]}).servers
    assert (server.name, set(server.roles)) == ("a", {Role.DB})


def test_new_fields_survive_a_change(agent: Agent) -> None:
    write({**OLD, "version": 1, "written_by": "1.4", "volumes": {"data": 1}})
    agent.act(TASK)
    assert json.loads(Path(manifest.MANIFEST).read_text())["volumes"] == {"data": 1}
