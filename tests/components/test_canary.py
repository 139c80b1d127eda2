"""The program that kills a frozen primary, with stand-ins for the commands that it runs."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from colonnade.components.patroni.guards import CANARY
from colonnade.components.patroni.journals import JOURNALS
from colonnade.drill.journal_events import event_text
from tests.sites import designed, install_program


@pytest.fixture
def server(tmp_path: Path) -> Path:
    """A primary whose PostgreSQL commits at once."""
    install_program(designed("guestbook"), "db1", CANARY, tmp_path)
    with (tmp_path / "settings").open("a") as settings:
        settings.write(f"DATA={tmp_path}\nBIN={tmp_path}\nFROZEN_AFTER=0.2\n")
    (tmp_path / "postmaster.pid").touch()
    # Only root may change the user.
    stand_in(tmp_path, "setpriv", 'while [ "${1#--}" != "$1" ]; do shift; done; exec "$@"')
    for command in ("psql", "systemctl"):
        stand_in(tmp_path, command, f'echo {command} "$@" >>{tmp_path}/ran')
    stand_in(tmp_path, "etcdctl", f"cat >>{tmp_path}/ran")
    return tmp_path


def stand_in(server: Path, command: str, script: str) -> None:
    (server / command).write_text(f"#!/bin/sh\n{script}\n")
    (server / command).chmod(0o755)


def run(server: Path) -> str:
    environment = {**os.environ, "PATH": f"{server}:{os.environ['PATH']}"}
    return subprocess.run([server / "canary"], env=environment, capture_output=True, text=True, timeout=30).stdout


def ran(server: Path) -> str:
    return (server / "ran").read_text() if (server / "ran").exists() else ""


def test_commits_on_a_primary(server: Path) -> None:
    assert run(server) == ""
    assert "pg_logical_emit_message" in ran(server) and "kill" not in ran(server)


def test_does_nothing_on_a_replica(server: Path) -> None:
    (server / "standby.signal").touch()
    assert (run(server), ran(server)) == ("", "")


def test_an_error_is_an_answer(server: Path) -> None:
    stand_in(server, "psql", "exit 2")
    assert (run(server), ran(server)) == ("", "")


def test_kills_a_frozen_primary_and_deletes_its_lease(server: Path) -> None:
    stand_in(server, "psql", "exec sleep 20")
    output = run(server)
    assert "kill --signal=KILL patroni.service" in ran(server)
    assert 'value("/service/guestbook/leader") = "db1"\n\ndel /service/guestbook/leader\n\n\n' in ran(server)
    guards = next(journal for journal in JOURNALS if journal.name == "guards")
    assert event_text(guards, output) == "kills PostgreSQL, which commits no more"
