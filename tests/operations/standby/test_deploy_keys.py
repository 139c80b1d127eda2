"""A deploy key changes nothing while a takeover may still replace the database."""

import subprocess
from types import SimpleNamespace

import pytest

from colonnade.components.deploy_keys.grant import _database


@pytest.mark.parametrize(("stage", "answer"), [("", ""), ("begun", "yes\n"), ("database-runs", "")])
def test_a_database_server_says_whether_the_key_must_wait(specs, tmp_path, stage, answer):
    site = specs[1].site
    script, _ = _database(SimpleNamespace(site=site), site.apps[0])["restoring"]
    if stage:
        (tmp_path / "unfinished-takeover").write_text(f"{stage}\n")
    assert (
        subprocess.check_output(["sh", "-ec", script.replace("/etc/colonnade", ".")], cwd=tmp_path, text=True) == answer
    )
