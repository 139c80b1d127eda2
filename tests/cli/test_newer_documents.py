"""A secrets file that a newer colonnade wrote is refused."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pyrage
import pytest

from colonnade.spec import load
from colonnade.spec.secrets.operator_key import identity
from colonnade.spec.secrets.store import set_secret

pytestmark = pytest.mark.slow

SPEC = """
name = "shop"
domain = "shop.example.com"
vip = "10.0.0.10"
[servers]
all = { a = "10.0.0.11", b = "10.0.0.12", c = "10.0.0.13" }
[apps.web]
path = "."
command = "shop"
"""


@pytest.fixture
def spec(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    file = tmp_path / "colonnade.toml"
    file.write_text(SPEC)
    set_secret(load(file), "TOKEN", "a")
    return file


def change_secrets(spec: Path, **fields: object) -> None:
    file, key = load(spec).secrets_path, identity()
    document = {**json.loads(pyrage.decrypt(file.read_bytes(), [key])), **fields}
    file.write_bytes(pyrage.encrypt(json.dumps(document).encode(), [key.to_public()]))


def colonnade(spec: Path, *words: str) -> tuple[int, str]:
    """Exit status and standard error."""
    command = [sys.executable, "-c", "from colonnade.cli.main import main; main()", *words, "-f", str(spec)]
    done = subprocess.run(command, input="b\n", capture_output=True, text=True, timeout=60)
    return done.returncode, done.stderr


def test_what_cannot_be_understood_is_no_traceback(spec: Path) -> None:
    change_secrets(spec, version=9, written_by="1.4", root={})
    status, error = colonnade(spec, "check")
    assert (status, "Traceback" in error) == (1, False)
    assert "error: colonnade.secrets.age: written by colonnade 1.4: upgrade" in error


def test_commands_that_change_something_refuse(spec: Path) -> None:
    change_secrets(spec, version=9, written_by="1.4")
    before = load(spec).secrets_path.read_bytes()
    status, error = colonnade(spec, "secrets", "set", "TOKEN")
    assert (status, error.splitlines()[0]) == (1, "error: colonnade.secrets.age: written by colonnade 1.4: upgrade")
    assert load(spec).secrets_path.read_bytes() == before


def test_new_fields_survive_a_change(spec: Path) -> None:
    change_secrets(spec, regions={"north": 1})
    set_secret(load(spec), "TOKEN", "b")
    content = json.loads(pyrage.decrypt(load(spec).secrets_path.read_bytes(), [identity()]))
    assert (content["regions"], content["values"]) == ({"north": 1}, {"TOKEN": "b"})
