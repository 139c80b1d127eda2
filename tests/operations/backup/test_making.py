"""`backup now` ends with 0 only if each repository has a new good backup of the type that was asked for."""

from __future__ import annotations

import asyncio
import json
from types import SimpleNamespace

import pytest

from colonnade.components.pgbackrest.api import BackupOptions
from colonnade.errors import UserError
from colonnade.operations.backup import making
from colonnade.operations.backup.listing import parse
from colonnade.remote.connection import Result
from colonnade.remote.fleet import Fleet
from tests.sites import example, with_options

DAMAGE = "b has corrupt pages in base/5/16384"


def entry(kind: str, number: int) -> dict:
    """Returns a backup as `pgbackrest info` lists it. `kind` is its type, and a second word if it is marked."""
    backup_type, _, mark = kind.partition(" ")
    return {
        **{"label": str(number), "type": backup_type, "error": bool(mark), "timestamp": {"stop": number}},
        **{"info": {"repository": {"delta": 5_000_000}}, "archive": {"start": "", "stop": ""}},
        **({"annotation": {"damage": DAMAGE}} if mark == "noted" else {}),
    }


def info(*kinds: str) -> bytes:
    backups = [entry(kind, number) for number, kind in enumerate(kinds)]
    return json.dumps([{"status": {"code": 0}, "backup": backups}]).encode()


class Keeper:
    """A server whose unit adds these backups, and ends with this status."""

    def __init__(self, name: str, *new: str, status: int = 0) -> None:
        self.server, self.kinds, self.new, self.status = SimpleNamespace(name=name), ["full"], new, status

    async def run(self, words: str) -> Result:
        if words == making.START:
            self.kinds += self.new
            return Result(self.status, b"", b"")
        return Result(0, info(*self.kinds) if words.endswith(" info") else b"no room", b"")

    async def require(self, *_: str) -> bytes:
        return b""


def back_up(*keepers: Keeper, full: bool = False, bucket: bool = False) -> list[str]:
    site, lines = example("trio"), []
    if bucket:
        site = with_options(site, BackupOptions(bucket="shop", access_key="ID", secret_key="KEY"))
    fleet = Fleet({keeper.server.name: keeper for keeper in keepers})
    asyncio.run(making.make_backups(site, fleet, lines.append, full=full))
    return lines


@pytest.mark.parametrize(
    ("keeper", "problem"),
    [
        (Keeper("a", "full noted", "full", status=1), f"a: the backup failed: {DAMAGE}. Its repetition .* is good"),
        (Keeper("a", "full noted", status=1), f"{DAMAGE}. There is no new good backup"),
        # A server of an older release.
        (Keeper("a", "full marked"), "the backup failed: it has corrupt pages"),
        (Keeper("a", "diff"), "not a full one"),
        (Keeper("a", status=1), "(?s)the backup failed.*no room"),
        (Keeper("a"), "no new backup"),
    ],
)
def test_it_fails_and_the_other_keeper_has_its_turn(keeper: Keeper, problem: str) -> None:
    other = Keeper("b", "full")
    with pytest.raises(UserError, match=problem):
        back_up(keeper, other, full=True)
    assert other.kinds == ["full", "full"]


def test_with_a_bucket_one_server_must_make_it() -> None:
    assert back_up(Keeper("a"), Keeper("b", "diff"), bucket=True) == ["b: done, a diff backup of 4.8 MB"]
    with pytest.raises(UserError, match="no backup was made"):
        back_up(Keeper("a"), Keeper("b"), bucket=True)


def test_a_marked_backup_is_listed_with_its_damage() -> None:
    assert [backup.damage for backup in parse("a", info("full", "diff noted"))] == ["", DAMAGE]


def test_with_a_bucket_each_server_looks_again_after_the_primarys_backup():
    commands = []

    class Logged(Keeper):
        async def run(self, words):
            commands.append((self.server.name, words))
            return await super().run(words)

    back_up(Logged("a"), Logged("b", "full"), Logged("c"), bucket=True)
    after = commands[commands.index(("b", making.START)) :]
    assert {name for name, words in after if words == making.WATCH} == {"a", "b", "c"}


@pytest.mark.parametrize("bucket", [False, True])
def test_a_unit_that_only_tidies_up_after_an_earlier_backup_is_started_again(bucket):
    class Tidying(Keeper):
        is_running = True

        async def run(self, words):
            if self.is_running and words.startswith("systemctl"):
                self.is_running = words != making.START
                return Result(0, b"activating\n", b"")
            return await super().run(words)

    assert back_up(Tidying("a", "diff"), bucket=bucket)[-1] == "a: done, a diff backup of 4.8 MB"
