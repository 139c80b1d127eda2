"""A load ends before it fills the disk of any database server."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace

import pytest

from colonnade.errors import UserError
from colonnade.operations.dumps import room
from colonnade.remote.connection import Result
from colonnade.remote.fleet import Fleet

GB = 10**9


@pytest.mark.parametrize(
    ("free", "needed", "missing"),
    [(45, 0, 0), (45, 40, 0), (45, 41, 1), (5, 0, 0), (4, 0, 1), (0, 55, 60)],
)
def test_a_twentieth_of_the_disk_stays_free(free, needed, missing):
    assert room.missing_bytes(free * GB, 100 * GB, needed * GB) == missing * GB


def room_with(free: dict[str, int | None]) -> room.Room:
    """Each disk has 100 GB. A server with None does not answer."""

    def remote(name):
        async def run(_):
            if free[name] is None:
                await asyncio.Event().wait()
            return Result(0, f"Avail 1B-blocks\n{free[name] * GB} {100 * GB}\n".encode(), b"")

        return SimpleNamespace(server=SimpleNamespace(name=name), run=run)

    return room.Room(Fleet({name: remote(name) for name in free}), "/data")


@pytest.fixture(autouse=True)
def short_waits(monkeypatch):
    monkeypatch.setattr(room, "INTERVAL", 0.01)
    monkeypatch.setattr(room, "PATIENCE", 0.5)


def test_the_server_that_lacks_room_is_named_and_a_silent_server_is_not():
    disks = room_with({"a": 60, "b": None, "c": 30})
    asyncio.run(disks.require(20 * GB))
    with pytest.raises(UserError, match=r"c: lacks 14 GB for a new database of 37\.3 GB"):
        asyncio.run(disks.require(40 * GB))


def test_a_load_is_cancelled_when_a_replica_runs_out_of_room():
    free = {"a": 60, "b": 30}

    async def endless_load():
        free["b"] = 4
        await asyncio.Event().wait()

    with pytest.raises(UserError, match="b: has no room for the new database"):
        asyncio.run(room_with(free).watch(endless_load()))


def test_the_disks_are_looked_at_once_more_after_the_load():
    free = {"a": 60}

    async def load(left):
        free["a"] = left
        return "loaded"

    assert asyncio.run(room_with(free).watch(load(10))) == "loaded"
    with pytest.raises(UserError, match="no room"):
        asyncio.run(room_with(free).watch(load(1)))
