"""The result of a patch reaches one monitor."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager

import pytest

from colonnade.components.alertmanager.options import AlertsOptions
from colonnade.errors import UserError
from colonnade.model.site import Access, Server
from colonnade.operations.patch import report
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from tests.apply.fleet import fleet_of
from tests.sites import design_of, designed, example, with_options

DESIGN = design_of(with_options(example("trio"), AlertsOptions(webhook=("https://hooks.example.com/a",))))


class Monitors:
    """Those in `silent` have no Alertmanager that answers."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.silent: set[str] = set()
        self.asked: list[str] = []
        self.bodies: list[bytes] = []
        monkeypatch.setattr(report, "open_fleet", self.open_fleet)
        monkeypatch.setattr(Remote, "run", lambda remote, words, stdin=b"": self.run(remote, words, stdin))

    @asynccontextmanager
    async def open_fleet(self, servers: Iterable[Server], access: Access) -> AsyncIterator[Fleet]:
        remotes = fleet_of(DESIGN).remotes
        yield Fleet({server.name: remotes[server.name] for server in servers})

    async def run(self, remote: Remote, words: str, stdin: bytes) -> tuple[int, bytes, bytes]:
        self.asked.append(remote.server.name)
        if remote.server.name in self.silent:
            return 7, b"", b""
        self.bodies.append(stdin)
        return 0, b"", b""


@pytest.fixture
def monitors(monkeypatch: pytest.MonkeyPatch) -> Monitors:
    return Monitors(monkeypatch)


def test_the_first_monitor_that_answers_sends_it(monitors: Monitors) -> None:
    first, second, *_ = (server.name for server in DESIGN.layout.site.servers)
    monitors.silent = {first}
    asyncio.run(report.send_report(DESIGN.layout, "patch succeeded", "trio: patched a"))
    assert monitors.asked == [first, second]
    ((alert,),) = map(json.loads, monitors.bodies)
    assert alert["annotations"] == {"summary": "patch succeeded", "description": "trio: patched a"}


def test_a_report_that_nobody_takes_is_an_error(monitors: Monitors) -> None:
    monitors.silent = set(DESIGN.servers)
    with pytest.raises(UserError, match="no monitor accepted it"):
        asyncio.run(report.send_report(DESIGN.layout, "patch succeeded", ""))


def test_without_receivers_no_monitor_is_asked(monitors: Monitors) -> None:
    asyncio.run(report.send_report(designed("trio").layout, "patch succeeded", ""))
    assert monitors.asked == []
