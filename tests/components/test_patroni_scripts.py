"""The shell of the database's probes and diagnostics, with a stand-in for psql."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from colonnade.components.patroni.diagnostics import query
from colonnade.components.patroni.probes import COMMIT, REPLICAS, try_commit
from colonnade.components.shared.postgres.paths import AS_POSTGRES, SOCKETS
from colonnade.model.postgres import DEFAULT
from colonnade.onhost.lib.commands import shell
from tests.postgres_paths import BIN, DATA

PRINT_ARGUMENTS = "printf '%s\\n' \"$@\""


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")


def program(name: str, text: str) -> None:
    Path(name).write_text(f"#!/bin/sh\n{text}\n")
    Path(name).chmod(0o755)


def run(command: str) -> tuple[int, str]:
    for real, local in ((f"{AS_POSTGRES} ", ""), (DATA, "."), (BIN, ".")):
        command = command.replace(real, local)
    return shell(command, 30)


def test_only_a_running_primary_is_asked_to_commit() -> None:
    program("psql", f"{PRINT_ARGUMENTS}; exit 2")
    assert run(try_commit(DEFAULT)) == (0, "no-primary\n")
    Path("postmaster.pid").touch()
    assert run(try_commit(DEFAULT)) == (2, f"-AtqX\n-h\n{SOCKETS}\n-c\n{REPLICAS}\n-c\n{COMMIT}\n")
    Path("standby.signal").touch()
    assert run(try_commit(DEFAULT)) == (0, "no-primary\n")


def test_a_query_runs_in_each_database_of_a_primary_until_one_fails() -> None:
    sql = "SELECT '$HOME', \"a b\""
    listing = f"[ \"$5\" != '{query.DATABASES}' ] || exec printf 'a b\\nbad\\nc\\n'"
    program("psql", f'{listing}\necho "$PGOPTIONS|$5|$7"; [ "$5" != bad ] || exit 3')
    assert run(query.in_each_database(DEFAULT, sql)) == (3, f"{query.OPTIONS}|a b|{sql}\n{query.OPTIONS}|bad|{sql}\n")
    program("psql", "echo refused; exit 2")
    assert run(query.in_each_database(DEFAULT, sql)) == (1, "refused\n")
    Path("standby.signal").touch()
    assert run(query.in_each_database(DEFAULT, sql)) == (0, "")
