"""How a server runs its probes: one systemctl for all units, and a few commands at a time."""

from __future__ import annotations

import os
from threading import Barrier
from time import sleep

import pytest

from colonnade.model.probe import unit_probe
from colonnade.onhost.steps.probe import PROBES_AT_ONCE, run_commands, run_probe_commands

FIRST, SECOND = (unit_probe("test", unit).command for unit in ("first.service", "second@web.service"))
MANY = [f"probe {number}" for number in range(3 * PROBES_AT_ONCE)]


@pytest.mark.parametrize(
    ("program", "first", "second"),
    [
        ("echo failed; echo active", (3, "failed\n"), (0, "active\n")),
        ("echo reloading; echo activating", (0, "reloading\n"), (3, "activating\n")),
        ("echo no bus; exit 1", (1, "no bus\n"), (1, "no bus\n")),
        ("echo active; exit 124", (124, "active\n"), (124, "active\n")),
    ],
)
def test_each_unit_gets_its_own_answer_from_one_question(tmp_path, monkeypatch, program, first, second):
    (tmp_path / "systemctl").write_text(f'#!/bin/sh\necho "$*" >>{tmp_path}/asked\n{program}\n')
    (tmp_path / "systemctl").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    assert run_commands([FIRST, "echo other", SECOND], 20) == [first, (0, "other\n"), second]
    assert (tmp_path / "asked").read_text() == "is-active first.service second@web.service\n"


def test_probes_that_answer_take_turns():
    running, counts = set(), []

    def work(command, timeout):
        running.add(command)
        counts.append(len(running))
        sleep(0.02)
        running.remove(command)
        return 0, command

    assert run_probe_commands(MANY, 3600, run=work) == [(0, command) for command in MANY]
    assert max(counts) <= PROBES_AT_ONCE


def test_probes_that_hang_let_all_others_start_with_their_whole_time():
    all_started = Barrier(len(MANY), timeout=60)

    def hang(command, timeout):
        all_started.wait()
        return 124, f"had {timeout} s"

    assert run_probe_commands(MANY, 0.1, run=hang) == [(124, "had 0.1 s")] * len(MANY)


def test_a_server_without_probes_has_no_outputs():
    assert run_probe_commands([], 3) == []
