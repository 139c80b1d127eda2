"""Which database server a command runs on, also while a failover is under way."""

from __future__ import annotations

import asyncio
from typing import cast

import pytest

from colonnade.cli.common.session import Session, terminal
from colonnade.errors import Exit, UserError
from colonnade.model.probe import ProbeFacts, Reading, Status
from colonnade.observe.run_probes import Readings
from colonnade.operations import database_servers
from colonnade.operations.database_servers import find_primary, find_replica
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.spec import load
from tests.sites import EXAMPLES, VAULT

SESSION = Session(load(EXAMPLES / "trio/colonnade.toml"), VAULT, terminal())
NAMES = [server.name for server in SESSION.site.servers]
FLEET = Fleet({name: cast(Remote, name) for name in NAMES})
PRIMARY, REPLICA, ELECTING = {"role": "primary"}, {"replication": "streaming"}, {"replication": "running"}


@pytest.fixture
def probe(monkeypatch: pytest.MonkeyPatch) -> list[list[dict[str, str]]]:
    """The facts of all servers at each look. The last ones stay."""
    looks: list[list[dict[str, str]]] = []

    async def run_probes(*_: object) -> Readings:
        facts = looks.pop(0) if len(looks) > 1 else looks[0]
        return {
            name: (Reading("patroni", "patroni.service", Status.OK, "", ProbeFacts(**f)),)
            for name, f in zip(NAMES, facts, strict=True)
        }

    async def sleep(_: float) -> None: ...

    monkeypatch.setattr(database_servers, "run_probes", run_probes)
    monkeypatch.setattr(asyncio, "sleep", sleep)
    return looks


def test_the_last_replica_is_read(probe: list[list[dict[str, str]]], capsys: pytest.CaptureFixture[str]) -> None:
    probe.append([PRIMARY, REPLICA, REPLICA])
    assert asyncio.run(find_primary(SESSION, FLEET)) is FLEET.remotes[NAMES[0]]
    assert asyncio.run(find_replica(SESSION, FLEET)) is FLEET.remotes[NAMES[2]]
    assert not capsys.readouterr().err


def test_a_failover_is_waited_for(probe: list[list[dict[str, str]]], capsys: pytest.CaptureFixture[str]) -> None:
    probe += [[ELECTING] * 3, [ELECTING] * 3, [ELECTING, PRIMARY, ELECTING]]
    assert asyncio.run(find_primary(SESSION, FLEET)) is FLEET.remotes[NAMES[1]]
    assert capsys.readouterr().err == "waits up to 30 s for a new primary: a failover may be under way\n"


def test_no_primary_in_time(probe: list[list[dict[str, str]]], monkeypatch: pytest.MonkeyPatch) -> None:
    probe.append([ELECTING] * 3)
    monkeypatch.setattr(database_servers, "FAILOVER", 0.01)
    with pytest.raises(UserError, match="no database server is primary") as caught:
        asyncio.run(find_primary(SESSION, FLEET))
    assert caught.value.exit_code == Exit.FAILED


def test_unreachable_servers_are_not_waited_for(capsys: pytest.CaptureFixture[str]) -> None:
    failures = {name: UserError(name, "no route") for name in NAMES}
    with pytest.raises(UserError) as caught:
        asyncio.run(find_primary(SESSION, Fleet({}, failures)))
    assert caught.value.exit_code == Exit.UNREACHABLE
    assert "waits" not in capsys.readouterr().err
