"""What a command has read is known for every program, and an answer with gaps is none."""

from __future__ import annotations

import py_compile
import subprocess
import sys
from pathlib import Path

import pytest

from colonnade.onhost.lib import opened_files
from colonnade.onhost.lib.opened_files import OpenedFiles

FILES = ("read.txt", "deep/copied.txt", "deep/only-listed.txt", "settings.py", "pkg/__init__.py", "views.py")
PROGRAM = "cat read.txt; cp deep/copied.txt /dev/null; stat views.py; ls deep; {} -c 'import settings, pkg'"


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    for name in FILES:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text("")
        if name.endswith(".py"):
            py_compile.compile(str(tmp_path / name))
    return tmp_path


def test_files_that_any_program_opens(folder: Path) -> None:
    opened = OpenedFiles(str(folder))
    subprocess.run(("sh", "-c", PROGRAM.format(sys.executable)), cwd=folder, check=True, capture_output=True)
    assert opened.paths() == ["deep/copied.txt", "pkg/__init__.py", "read.txt", "settings.py"]


def test_lost_events_make_the_answer_unknown(folder: Path) -> None:
    opened = OpenedFiles(str(folder))
    (folder / "read.txt").read_text()
    opened.note(opened_files.EVENT.pack(-1, opened_files.OVERFLOW, 0, 0))
    assert opened.paths() is None
