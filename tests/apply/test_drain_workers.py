"""The one command with which a web server undrains some workers and drains others. The shell is real."""

import asyncio
import subprocess
from functools import partial

import pytest

from colonnade.apply.drain.execute import hold_back_workers, replace_workers
from colonnade.components.base.api import step_definition
from colonnade.errors import UserError
from colonnade.model.drain import HOLD_SECONDS, Drain
from colonnade.onhost.steps.candidates import LEASES
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet
from tests.remote.server import SERVER

CHANGES = [
    pytest.param(partial(replace_workers, lease=90), 90, id="replace"),
    pytest.param(lambda fleet, back, out: hold_back_workers(fleet, out, back), HOLD_SECONDS, id="hold back"),
]


@pytest.fixture
def commands():
    return []


@pytest.fixture
def fleet(tmp_path, monkeypatch, commands):
    """A web server whose drains and timers are lines in the file `log`."""
    for name, text in {"systemctl": "", "systemd-run": f"echo timer $* >>{tmp_path}/log"}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    (tmp_path / "log").touch()

    async def run(remote, words, stdin=b""):
        commands.append(words)
        shell = ["/bin/sh", "-c", words.replace(LEASES, f"{tmp_path}/leases")]
        done = await asyncio.to_thread(subprocess.run, shell, cwd=tmp_path, capture_output=True, check=False)
        return Result(done.returncode, done.stdout, done.stderr)

    monkeypatch.setattr(Remote, "run", run)
    return Fleet({SERVER.name: Remote(SERVER, None, sudo=False)})


def drains(slot, ending="true"):
    """Returns a slot's drains at the web server, and at a web server that is away."""
    drain, undrain = (f"echo {verb} {slot} >>log && {ending}" for verb in ("drain", "undrain"))
    return [Drain("app", "app1", web, drain, undrain, "true", f": {slot}") for web in (SERVER.name, "away")]


@pytest.mark.parametrize(("change", "lease"), CHANGES)
def test_one_command_undrains_and_then_drains_with_a_lease(fleet, commands, tmp_path, change, lease):
    asyncio.run(change(fleet, drains(0), drains(1)))
    undrain, timer, drain = (tmp_path / "log").read_text().splitlines()
    assert (undrain, drain) == ("undrain 0", "drain 1") and f"--on-active={lease}" in timer
    assert [command.count(step_definition()) for command in commands] == [1]
    # The lease has the program too, although the command carries it only for the undrain.
    assert any("python3" in path.read_text() for path in (tmp_path / "leases").iterdir())


@pytest.mark.parametrize(("change", "lease"), CHANGES)
def test_a_server_that_cannot_undrain_drains_nothing(fleet, tmp_path, change, lease):
    with pytest.raises(UserError, match="app1 could not be undrained or drained"):
        asyncio.run(change(fleet, drains(0, ending="false"), drains(1)))
    assert (tmp_path / "log").read_text() == "undrain 0\n"


def test_either_part_may_be_missing(fleet, commands, tmp_path):
    asyncio.run(replace_workers(fleet, (), (), 90))
    assert not commands
    asyncio.run(replace_workers(fleet, drains(0), (), 90))
    with pytest.raises(UserError, match="app1 could not be drained"):
        asyncio.run(replace_workers(fleet, (), drains(1, ending="false"), 90))
    assert (tmp_path / "log").read_text().splitlines()[::2] == ["undrain 0", "drain 1"]
