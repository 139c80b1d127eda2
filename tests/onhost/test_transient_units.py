"""The leases of drains and of candidates start their timers in the same way."""

from subprocess import CompletedProcess

import pytest

from colonnade.onhost.lib import transient_units
from colonnade.onhost.steps import candidates, drains, transient


@pytest.mark.parametrize("holder", ["drain", "candidate"])
def test_a_timer_waits_for_its_name_and_outlasts_a_reload(holder, tmp_path, monkeypatch):
    starts = []

    def systemd(command):
        if command[0] == "systemd-run":
            starts.append(command)
        is_taken = len(starts) == 1
        return CompletedProcess(command, int(is_taken), "Unit was already loaded" if is_taken else "")

    monkeypatch.setattr(transient_units, "run", systemd)
    monkeypatch.setattr(transient, "run", systemd)
    if holder == "drain":
        drains.arm_lease(str(tmp_path / "lease"), "60", "undrain", "true")
    else:
        candidates.renew_lease("web")
    assert len(starts) == 2
    assert {"--on-active", "--on-calendar"} <= {word.partition("=")[0] for word in starts[1]}
