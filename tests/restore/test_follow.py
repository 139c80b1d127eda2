"""What an old server must allow before anything is replaced here."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass, field, replace
from typing import cast

import pytest

from colonnade.components.shared.postgres.psql import with_values
from colonnade.errors import UserError
from colonnade.remote.connection import Remote, Result
from colonnade.restore.dump_import import Import
from colonnade.restore.dumps import source_of
from colonnade.restore.follow import TABLES, follow
from tests.sites import example

SERVER = example("trio").servers[0]
ALL, WITHOUT_KEY = (with_values(TABLES, without_key=word).decode() for word in ("false", "true"))


@dataclass(frozen=True)
class Primary:
    """The old server is reached from here."""

    wal_level: str = "logical"
    replicates: bool = True
    is_superuser: bool = True
    owns: bool = True
    without_key: str = ""
    server = SERVER
    statements: list[str] = field(default_factory=list)

    async def run(self, words: str, stdin: bytes) -> Result:
        statement = stdin.decode().partition("\n\n")[2]
        self.statements.append(statement)
        refused = {
            "IDENTIFY_SYSTEM": not self.replicates,
            "FOR ALL TABLES": not self.is_superuser,
            "FOR TABLE a, b": not self.owns,
        }
        if any(words in statement and no for words, no in refused.items()):
            return Result(3, b"", b"ERROR:  permission denied")
        answers = {"SHOW wal_level": self.wal_level, ALL: "a, b", WITHOUT_KEY: self.without_key}
        return Result(0, answers.get(statement, "").encode(), b"")

    async def feed(self, words: str, *input_and_progress: object) -> Result:
        self.statements.append("import")
        return Result(0, b"", b"")

    async def require(self, words: str, problem: str, hint: str) -> bytes:
        return b""


def followed(primary: Primary) -> None:
    planned = Import(example("trio").apps[0], source_of("postgresql://old:x@old.example.com/shop"), {}, "")
    asyncio.run(follow(cast(Remote, primary), planned, print))


@pytest.mark.parametrize(
    ("primary", "problem"),
    [
        (Primary(wal_level="replica"), "its wal_level is not logical"),
        (Primary(replicates=False), "its user may not replicate"),
        (Primary(without_key="log"), "tables without a primary key: log"),
        (Primary(is_superuser=False, owns=False), "its user may not publish all tables"),
    ],
)
def test_what_is_missing_is_reported_before_the_import(primary: Primary, problem: str) -> None:
    with pytest.raises(UserError, match=problem):
        followed(primary)
    assert "import" not in primary.statements


@pytest.mark.parametrize(("is_superuser", "tables"), [(True, "FOR ALL TABLES"), (False, "FOR TABLE a, b")])
def test_an_owner_publishes_the_tables_by_name(is_superuser: bool, tables: str) -> None:
    primary = replace(Primary(), is_superuser=is_superuser, statements=[])
    followed(primary)
    assert f"CREATE PUBLICATION colonnade {tables}" in primary.statements
