"""What `role` and the marks of a takeover do to a server's files and units."""

import json
import sys

import pytest

from colonnade.model.sources import needed_modules
from colonnade.onhost.programs.standby import role, standby_watch
from colonnade.onhost.steps import takeover_marks

RESTING = "colonnade-web@*.servic[e] patroni.servic[e]"


@pytest.fixture
def server(tmp_path, monkeypatch):
    """A folder with the files of a server. Its file `calls` has each call of systemctl, and `passed` for visitors."""
    for name in ("STANDS_BY", "DISPENSABLE", "FOLLOWS", "FROZEN", "UNITS"):
        monkeypatch.setattr(role, name, str(tmp_path / name))
    monkeypatch.setattr(role, "STATE", str(tmp_path))
    monkeypatch.setattr(role, "HOLD", str(tmp_path / "hold/HOLD"))
    for folder in ("patroni.service.d", "colonnade-web@.service.d", "etcd.service.d", "multi-user.target.wants"):
        (tmp_path / "UNITS" / folder).mkdir(parents=True)
    for unit in ("patroni.service", "colonnade-web@.service"):
        (tmp_path / f"UNITS/{unit}.d" / role.CONDITION).touch()
    for unit in ("colonnade-web@1a.service", "patroni.service", "etcd.service"):
        (tmp_path / "UNITS/multi-user.target.wants" / unit).symlink_to("elsewhere")
    (tmp_path / "systemctl").write_text(f'#!/bin/sh\necho "$*" >>{tmp_path}/calls\n')
    (tmp_path / "systemctl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    (tmp_path / "role.json").write_text(json.dumps({"pass_visitors_on": f"echo passed >>{tmp_path}/calls"}))
    monkeypatch.setattr(sys, "argv", [str(tmp_path / "role")])
    return tmp_path


def calls(server):
    return (server / "calls").read_text().splitlines()


def test_a_server_is_marked_stopped_and_unmarked(server):
    role.main("mark")
    assert (server / "hold/HOLD").read_text() == f"[Unit]\nConditionPathExists=!{server}/STANDS_BY\n"
    role.main("stop")
    assert calls(server) == ["passed", f"stop {RESTING}", "start --no-block colonnade-web@1a.service patroni.service"]
    marks = [server / name for name in ("DISPENSABLE", "FOLLOWS", "FROZEN")]
    for mark in marks:
        mark.touch()
    assert (server / "STANDS_BY").exists()
    for _ in range(2):
        role.main("unmark")
    assert not any(path.exists() for path in (*marks, server / "STANDS_BY", server / "hold/HOLD"))


def test_a_file_that_cannot_be_written_fails_a_mark_and_does_not_keep_a_fence_from_its_other_steps(server):
    (server / "hold").touch()
    with pytest.raises(SystemExit, match="hold"):
        role.main("mark")
    role.main("fence")
    assert (server / "STANDS_BY").exists()
    assert calls(server) == ["passed", f"stop --no-block {RESTING}"]


def test_the_chosen_server_keeps_its_mark(tmp_path, monkeypatch):
    monkeypatch.setattr(takeover_marks, "CHOSEN", str(mark := tmp_path / "chosen"))
    takeover_marks.write_choice(choice := {"timeline": 3, "replayed": 17.5})
    assert (mark.read_text(), takeover_marks.read_choice()) == ("3 17.5\n", choice)
    for _ in range(2):
        takeover_marks.write_choice(None)
    assert takeover_marks.read_choice() is None


def test_a_new_version_number_does_not_restart_the_watch():
    assert "colonnade.version" not in needed_modules(standby_watch.__name__)
