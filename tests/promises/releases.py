"""The releases of colonnade, beside the version under test."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path
from shlex import quote

import pytest

ROOT = Path(__file__).parents[2]
LOCK = "requirements.lock"
RELEASES = tuple((ROOT / ".last-release").read_text().split())
"""Commits, the oldest first."""
FIRST_FORMAT, SECOND_FORMAT = RELEASES[:2]
"""The releases that began a format of stored data: documents without a version, and documents with a version."""
TAKEN_OVER = (FIRST_FORMAT, SECOND_FORMAT, RELEASES[-1])
"""The releases whose sites tests/lab/upgrade takes over."""


def record_path(commit: str) -> Path:
    """Where scripts/record-release keeps its public surface and its specs."""
    return Path(__file__).with_name("recorded") / f"{commit[:7]}.json"


def check_out(commit: str, folder: Path) -> Path:
    """A new folder with its files. Skips the test in a clone that lacks the commit."""
    if git("cat-file", "-e", f"{commit}^{{commit}}").returncode and is_shallow():
        pytest.skip(f"this clone lacks release {commit[:12]}: git fetch --unshallow")
    # Not a worktree: of a killed test it would leave root's files in .git.
    archive = git("archive", commit)
    assert archive.returncode == 0, archive.stderr.decode()
    folder.mkdir()
    subprocess.run(["tar", "-x", "-C", str(folder)], input=archive.stdout, check=True)
    return folder


def is_shallow() -> bool:
    """Also true where there is no repository at all."""
    return git("rev-parse", "--is-shallow-repository").stdout != b"false\n"


def git(*words: str) -> subprocess.CompletedProcess[bytes]:
    """Also for root in somebody else's clone."""
    return subprocess.run(["git", "-c", f"safe.directory={ROOT}", "-C", str(ROOT), *words], capture_output=True)


def python_of(release: Path) -> str:
    """A Python that imports its code: with the packages of this .venv if that has its pins, otherwise with its own."""
    python = sys.executable
    if not pins(release) <= pins(ROOT):
        subprocess.run([str(release / "scripts/setup")], check=True)
        python = str(release / ".venv/bin/python")
    return _script(release / "python", f"PYTHONPATH={quote(str(release / 'src'))} exec {quote(python)}")


def command_of(release: Path) -> str:
    """Its `colonnade`."""
    entry_point = str(Path(sys.executable).with_name("colonnade"))
    return _script(release / "colonnade", f"exec {quote(python_of(release))} {quote(entry_point)}")


def pins(folder: Path) -> set[str]:
    return set(re.findall(r"^\S+==\S+", (folder / LOCK).read_text(), flags=re.M))


def _script(path: Path, command: str) -> str:
    path.write_text(f'#!/bin/sh\n{command} "$@"\n')
    path.chmod(0o755)
    return str(path)
