"""`lab down` ends the commands of its lab before the lab's network goes, and no other process."""

from __future__ import annotations

import signal

import pytest

from colonnade import lab
from colonnade.errors import UserError
from colonnade.lab import commands, network, nspawn, processes, reboot, spec, sudo
from tests.lab.stand_ins import stand_in

SITE = "stand-in"


@pytest.fixture(autouse=True)
def labs(tmp_path, monkeypatch):
    """Two labs without machines or a network."""
    monkeypatch.setattr(spec, "LABS", tmp_path)
    monkeypatch.setattr(sudo, "is_root", lambda: True)
    # As in the Python of conda-forge.
    monkeypatch.delattr("os.pidfd_open", raising=False)
    monkeypatch.delattr("signal.pidfd_send_signal", raising=False)
    monkeypatch.setattr(lab.lab.package_source, "stop", lambda site: None)
    for site in (SITE, "other"):
        (tmp_path / site).mkdir()
        spec.bridge_record(site).write_text("no-such-bridge")


@pytest.mark.parametrize(("on_ctrl_c", "ended_by"), [("SIG_DFL", signal.SIGINT), ("SIG_IGN", signal.SIGKILL)])
def test_commands_and_their_helpers_have_ended_when_the_network_goes(monkeypatch, on_ctrl_c, ended_by):
    monkeypatch.setattr(commands, "PATIENCE", 2.0)
    seen, lines = [], []
    with stand_in(SITE, on_ctrl_c) as (command, helper, browser), stand_in("other") as (other, *_):

        def remove(bridge):
            seen.append((command.poll(), *(processes.wait_gone(pid, 0) for pid in (helper, browser, other.pid))))
            with pytest.raises(UserError, match="is deleting its lab"):
                commands.register(SITE)

        monkeypatch.setattr(network, "remove_bridge", remove)
        lab.down(SITE, lines.append)
    assert seen == [(-ended_by, True, False, False)]
    assert lines[0].startswith(f"ending process {command.pid}, which uses the lab")


def test_the_network_stays_while_a_command_does_not_end(monkeypatch):
    monkeypatch.setattr(commands, "_send", lambda *_: None)
    monkeypatch.setattr(network, "remove_bridge", lambda bridge: pytest.fail("the network is gone"))
    with stand_in(SITE) as (command, *_), pytest.raises(UserError, match="still uses the lab") as error:
        lab.down(SITE)
    assert f"ps {command.pid}" in error.value.hint


@pytest.mark.parametrize("record", [None, "later"])
def test_a_reboot_leaves_a_machine_alone_that_was_stopped_or_started_meanwhile(monkeypatch, record):
    machine = spec.Machine(SITE, "a", "")
    machine.folder.mkdir()
    if record:
        machine.boot_record.write_text(record)
    monkeypatch.setattr(nspawn, "halt", lambda machine: pytest.fail("the machine is booted again"))
    reboot.reboot(machine, "no-such-bridge", "earlier")
