"""The command itself, before any verb."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest
from typer.testing import CliRunner

from colonnade.cli import main
from colonnade.cli.main import build
from colonnade.errors import Exit
from colonnade.model.verbs import VERBS
from colonnade.version import VERSION
from tests.cli.interrupt import interrupt


def test_it_says_which_version_it_is() -> None:
    result = CliRunner().invoke(build(VERBS), ["--version"])
    assert (result.exit_code, result.output) == (0, f"colonnade {VERSION}\n")


def test_ctrl_c_before_the_verb_is_loaded_is_no_traceback(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def interrupted(_: str) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(main, "import_module", interrupted)
    assert main.run(VERBS) == 130
    assert capsys.readouterr().err == "interrupted: run the same command again to finish\n"


def test_ctrl_c_while_a_verb_works_says_how_to_go_on(tmp_path: Path) -> None:
    spec = tmp_path / "colonnade.toml"
    os.mkfifo(spec)
    # A shell's background jobs, as tests may be, ignore Ctrl-C, and so would whatever they start.
    python = ["env", "--default-signal=INT", sys.executable, "-c", "from colonnade.cli.main import main; main()"]
    command = [*python, "check", "-f", str(spec)]
    process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    # Opens as soon as the verb reads its spec, which then never ends.
    with process, spec.open("w"):
        interrupt(process)
        out, err = process.communicate(timeout=60)
    lines = [line for line in err.splitlines() if not line.startswith("check: working")]
    assert (process.returncode, out, lines) == (130, "", ["interrupted: run the same command again to finish"])


def test_a_verb_that_ends_by_itself_gets_no_word_more(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """The code comes back to main, which ends at once."""

    def ended(_: str) -> None:
        raise SystemExit(Exit.INTERRUPTED)

    monkeypatch.setattr(main, "import_module", ended)
    assert main.run(VERBS) == 130
    assert capsys.readouterr().err == ""
