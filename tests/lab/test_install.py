"""`uv tool install` from a checkout, with the newest packages that the project allows."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from tests.lab.installed import install
from tests.sites import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
LEFT_OUT = shutil.ignore_patterns(".colonnade", "*.age")


@pytest.fixture(scope="module")
def command(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return install(ROOT, tmp_path_factory.mktemp("uv"))


@pytest.mark.parametrize("words", [("--version",), ("check",), ("lab", "ps"), ("drill", "list", "-e", "lab")])
def test_an_installed_command_prints_no_warning(command: Path, tmp_path: Path, words: tuple[str, ...]) -> None:
    shutil.copytree(ROOT / "examples/guestbook", tmp_path / "site", ignore=LEFT_OUT)
    done = subprocess.run([command, *words], cwd=tmp_path / "site", capture_output=True, text=True)
    assert (done.returncode, "arning" in done.stderr) == (0, False), done.stderr
