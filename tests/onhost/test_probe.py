"""One systemctl answers all probes of units."""

from __future__ import annotations

import os

import pytest

from colonnade.model.probe import unit_probe
from colonnade.onhost.steps.probe import run_commands

FIRST, SECOND = (unit_probe("test", unit).command for unit in ("first.service", "second@web.service"))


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
