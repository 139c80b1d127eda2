"""The section of docs/disasters.md that needs no lab. tests/lab/disasters runs the others."""

from __future__ import annotations

import os
import subprocess

import pytest

from tests.lab.disasters.documented import documented
from tests.lab.sites import COMMAND, copied


@pytest.mark.slow
def test_a_colleague_lets_in_an_operator_whose_key_is_lost(tmp_path):
    folder = copied("trio", tmp_path).spec.parent

    def run(operator, words, stdin=None):
        own = {**os.environ, "XDG_CONFIG_HOME": str(tmp_path / operator)}
        command = [COMMAND, *(word for word in words if word not in ("-e", "lab"))]
        return subprocess.run(command, cwd=folder, env=own, input=stdin, capture_output=True, text=True)

    assert run("colleague", ["secrets", "set", "TOKEN"], "value").returncode == 0
    key, _, listing = documented("Your key is lost")
    public = run("you", key).stdout.strip()
    assert run("you", listing).returncode == 1
    assert run("colleague", documented("Your key is lost", **{"PUBLIC-KEY": public})[1]).returncode == 0
    assert "TOKEN" in run("you", listing).stdout
