"""While apt runs, each server shows what it is doing."""

from __future__ import annotations

from colonnade.cli.output import apply_progress
from colonnade.cli.output.apply_progress import EVERY, ApplyProgress
from colonnade.model.plan import Change, Plan

PLAN = Plan((("prepare",),), tuple(Change(server, "prepare", "install", "nginx") for server in "ab"))


def test_a_pipe_gets_a_line_of_each_server_now_and_then(capsys, monkeypatch):
    now = 0.0
    monkeypatch.setattr(apply_progress, "monotonic", lambda: now)
    with ApplyProgress(PLAN) as progress:
        progress.activity("a", "apt: first")
        progress.activity("a", "apt: too soon")
        progress.activity("b", "apt: first")
        now += EVERY
        progress.activity("a", "apt: later")
    lines = [line.partition(" s  ")[2] for line in capsys.readouterr().err.splitlines()]
    assert lines == ["a: apt: first", "b: apt: first", "a: apt: later"]


def test_a_terminal_shows_the_latest_activity_and_counts_no_step_for_it(capsys, monkeypatch):
    monkeypatch.setenv("FORCE_COLOR", "1")
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.delenv("CI", raising=False)
    with ApplyProgress(PLAN) as progress:
        progress.activity("a", "apt: first")
        progress.activity("a", "apt: second")
    assert "… a  0/1  apt: second" in capsys.readouterr().err
