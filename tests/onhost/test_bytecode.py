"""A release's own interpreter compiles its modules, and root only stores what that interpreter prints."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.steps import bytecode

VERSION = f"{sys.version_info.major}.{sys.version_info.minor}"


@pytest.fixture
def compile_with(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(bytecode, "confined", lambda user: [])
    monkeypatch.setattr(bytecode, "MANY", 1)
    monkeypatch.setattr(bytecode, "LITTLE", 10)
    for folder in ("python/bin", "app"):
        (tmp_path / folder).mkdir(parents=True)
    for name, text in {"a.py": "x = 1", "b.py": "x = 2", "template.py": "{{ x }} ="}.items():
        (tmp_path / "app" / name).write_text(text)

    def compiled(script: str) -> None:
        program = tmp_path / f"python/bin/python{VERSION}"
        program.write_text(f"#!/bin/sh\n{script}\n")
        program.chmod(0o755)
        bytecode.compile_modules(
            str(tmp_path / "app"), "/final", bytecode.interpreter_in(str(tmp_path / "python"), "u")
        )

    return compiled


def test_python_takes_the_bytecode(compile_with, tmp_path: Path) -> None:
    compile_with(f'exec {sys.executable} "$@"')
    assert sorted(path.name[0] for path in tmp_path.glob("app/__pycache__/*")) == ["a", "b"]
    command = [sys.executable, "-BSv", "-c", "import b; print(b.x)"]
    done = subprocess.run(command, cwd=tmp_path / "app", capture_output=True, text=True, check=True)
    assert done.stdout == "2\n"
    assert f"code object from '{bytecode.bytecode(str(tmp_path / 'app/b.py'))}'" in done.stderr


def test_little_source_starts_no_interpreter(compile_with, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(bytecode, "LITTLE", 100)
    compile_with(f"touch {tmp_path}/started")
    assert not (tmp_path / "started").exists()


@pytest.mark.parametrize("script", ["echo wrong processor >&2; exit 1", "true", "exec yes"])
def test_an_interpreter_that_does_not_work_fails_the_layer(compile_with, tmp_path: Path, script: str) -> None:
    with pytest.raises(Failed, match="the release's Python does not run here") as caught:
        compile_with(script)
    assert ("wrong processor" in caught.value.detail) == ("wrong" in script)
    assert not [*tmp_path.glob("app/__pycache__/*")]
