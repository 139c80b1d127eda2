"""What an old server must allow before anything is replaced here."""

from __future__ import annotations

import asyncio
import json
from dataclasses import dataclass
from typing import cast

import pytest

from colonnade.errors import UserError
from colonnade.operations.dumps.follow_checks import LARGE_OBJECTS, TABLES, require_followable
from colonnade.operations.dumps.sources import source_of
from colonnade.remote.connection import Remote, Result
from tests.sites import example

SERVER = example("trio").servers[0]


@dataclass(frozen=True)
class Primary:
    """The old server is reached from here."""

    wal_level: str = "logical"
    replicates: bool = True
    is_superuser: bool = True
    owns: bool = True
    without_key: str = ""
    server = SERVER

    async def run(self, words: str, stdin: bytes) -> Result:
        statement = stdin.decode()
        refused = {
            "IDENTIFY_SYSTEM": not self.replicates,
            "FOR ALL TABLES": not self.is_superuser,
            "FOR TABLE a, b": not self.owns,
        }
        if any(words in statement and no for words, no in refused.items()):
            return Result(3, b"", b"ERROR:  permission denied")
        tables = json.dumps({"names": "a, b", "without_key": self.without_key, "with_row_security": None})
        answers = {"SHOW wal_level": self.wal_level, TABLES: tables, LARGE_OBJECTS: "0"}
        return Result(0, "".join(text for sql, text in answers.items() if statement.endswith(sql)).encode(), b"")


def published(primary: Primary) -> str:
    return asyncio.run(require_followable(cast(Remote, primary), source_of("postgresql://old:x@old.example.com/shop")))


@pytest.mark.parametrize(
    ("primary", "problem"),
    [
        (Primary(wal_level="replica"), "its wal_level is not logical"),
        (Primary(replicates=False), "its user may not replicate"),
        (Primary(without_key="log"), "tables without a primary key: log"),
        (Primary(is_superuser=False, owns=False), "its user may not publish all tables"),
    ],
)
def test_what_is_missing_is_reported(primary: Primary, problem: str) -> None:
    with pytest.raises(UserError, match=problem):
        published(primary)


@pytest.mark.parametrize(
    ("primary", "tables"), [(Primary(owns=False), "FOR ALL TABLES"), (Primary(is_superuser=False), "FOR TABLE a, b")]
)
def test_an_owner_publishes_the_tables_by_name(primary: Primary, tables: str) -> None:
    assert published(primary) == tables
