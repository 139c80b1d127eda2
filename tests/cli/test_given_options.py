"""`-e` and `-f` before the verb, and in the commands that a message suggests."""

from __future__ import annotations

import ast
import json
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from colonnade import cli
from colonnade.cli.common.given_options import (
    completion,
    given,
    remember,
    verb_first,
    with_given_options,
)
from colonnade.cli.common.session import print_json, terminal
from colonnade.cli.status import show
from colonnade.model.suggested_commands import COMMAND
from colonnade.observe.detached import DetachedCommands
from colonnade.observe.programs import Programs
from colonnade.observe.status import judge
from colonnade.operations.status_report import StatusReport
from tests.readings import all_well
from tests.sites import example


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("-e lab status", "status -e lab"),
        ("--environment=lab -f x.toml -o json status --watch", "status --environment=lab -f x.toml -o json --watch"),
        ("-elab exec -- ls -f", "exec -elab -- ls -f"),
        ("-f x.toml lab up", "lab up -f x.toml"),
        ("-e lab drill run primary-lost", "drill run -e lab primary-lost"),
        ("-e lab backup list", "backup list -e lab"),
        ("-y apply", "apply -y"),
        ("status -e lab", "status -e lab"),
        ("--version", "--version"),
        ("-e lab", "-e lab"),
        ("-e lab --help", "-e lab --help"),
    ],
)
def test_options_before_the_verb(typed: str, meant: str) -> None:
    assert verb_first(typed.split()) == meant.split()


@pytest.fixture
def options() -> Iterator[None]:
    yield
    given.clear()


@pytest.mark.parametrize(
    ("typed", "text", "said"),
    [
        ("deploy -e lab", "try: colonnade apply", "try: colonnade apply -e lab"),
        ("deploy -e lab -f a b.toml", "colonnade apply --reachable", "colonnade apply -e lab -f a --reachable"),
        (
            "deploy --file=x",
            "colonnade lab down, then colonnade lab up",
            "colonnade lab down -f x, then colonnade lab up -f x",
        ),
        ("deploy -e lab", "colonnade lab up; colonnade explain KEY", "colonnade lab up; colonnade explain KEY"),
        ("deploy -e lab", "colonnade backup now", "colonnade backup now -e lab"),
        ("check -e a", "colonnade secrets set -e a S3_ID", "colonnade secrets set -e a S3_ID"),
        ("check -e a", "colonnade runs the app with its own server", "colonnade runs the app with its own server"),
        ("exec -- grep -e x", "colonnade status", "colonnade status"),
        ("lab up", "colonnade restore --from-nothing", "colonnade restore -e lab --from-nothing"),
        (
            "lab up -f x",
            "colonnade stand-by; colonnade lab ps",
            "colonnade stand-by -e lab -f x; colonnade lab ps -f x",
        ),
        ("try", "colonnade secrets set A; colonnade try", "colonnade secrets set -e lab A; colonnade try"),
        ("try -f x", "colonnade secrets set -e lab A", "colonnade secrets set -f x -e lab A"),
        ("deploy", "colonnade apply", "colonnade apply"),
    ],
)
def test_hints_repeat_them(options: None, typed: str, text: str, said: str) -> None:
    remember(typed.split())
    assert with_given_options(text) == said
    assert with_given_options(said) == said


@pytest.mark.parametrize(
    ("path", "sudo_command", "hint"),
    [
        ("bin", "", "colonnade apply -e lab"),
        ("elsewhere", "", "bin/colonnade apply -e lab"),
        ("elsewhere", "/usr/bin/make demo", "sudo bin/colonnade apply -e lab"),
        ("bin", "/bin/bash", "colonnade apply -e lab"),
    ],
)
def test_a_hint_in_a_terminal_starts_the_same_program(options, tmp_path, monkeypatch, path, sudo_command, hint):
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/colonnade").touch(0o700)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path / path))
    monkeypatch.setenv("SUDO_COMMAND", sudo_command)
    monkeypatch.setattr("os.geteuid", lambda: 0)
    monkeypatch.setattr(sys, "argv", ["bin/colonnade"])
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    remember(["lab", "up"])
    assert with_given_options("colonnade apply") == with_given_options(hint) == hint


def test_a_note_during_an_apply_repeats_them(options, capsys):
    remember(["lab", "up"])
    with terminal().apply_progress(SimpleNamespace(changes=())) as progress:
        progress.note("it stays behind until: colonnade apply")
    assert "until: colonnade apply -e lab\n" in capsys.readouterr().err


def test_the_reasons_in_the_json_of_status_repeat_them(options, capsys):
    remember(["status", "-e", "lab"])
    site = example("trio")
    status = replace(judge(site, all_well(site), ()), reasons=("try: colonnade restart",))
    show(SimpleNamespace(site=site, ca_path=Path()), StatusReport(status), "json", Programs(()), DetachedCommands())
    assert json.loads(capsys.readouterr().out)["reasons"] == ["try: colonnade restart -e lab"]


def test_json_repeats_them_in_advice_and_leaves_a_quotation_alone(options, capsys):
    remember(["check", "-e", "lab"])
    print_json({"findings": [{"hint": "colonnade apply", "server": None}], "lines": ["colonnade apply"]})
    expected = {"findings": [{"hint": "colonnade apply -e lab", "server": None}], "lines": ["colonnade apply"]}
    assert json.loads(capsys.readouterr().out) == expected


def test_a_page_repeats_them_as_text(options):
    remember(["dashboard", "-e", "lab", "-f", "r&d"])
    assert completion().in_html("<p>colonnade top</p>") == "<p>colonnade top -e lab -f &#x27;r&amp;d&#x27;</p>"


def test_no_verb_prints_a_command_without_them() -> None:
    trees = [ast.parse(path.read_text()) for path in Path(cli.__file__).parent.glob("*.py")]
    calls = [ast.unparse(node) for tree in trees for node in ast.walk(tree) if isinstance(node, ast.Call)]
    hints = [call for call in calls if call.startswith(("print(", "typer.echo(")) and COMMAND.search(call)]
    assert hints
    assert [call for call in hints if "with_given_options(" not in call] == []


def test_the_command_itself(tmp_path: Path) -> None:
    (tmp_path / "site.toml").touch()
    words = (sys.executable, "-c", "from colonnade.cli.main import main; main()", "-f", "site.toml", "check")
    done = subprocess.run(words, cwd=tmp_path, capture_output=True, text=True, check=False)
    lines = [line for line in done.stderr.splitlines() if not line.startswith("check: working")]
    assert (done.returncode, lines[0]) == (1, "error: site.toml: the file is empty")
