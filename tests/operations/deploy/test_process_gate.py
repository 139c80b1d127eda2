"""What the watch of new processes makes of systemd's answers."""

from pathlib import Path

import pytest

from colonnade.model.app import App, Process
from colonnade.operations.deploy.gates.process_gate import ProcessFailed, ProcessWatch
from colonnade.operations.deploy.record.fleet_state import as_workers


@pytest.mark.parametrize("unit", ["colonnade-web@1.service", "colonnade-web-queue@1.service"])
def test_no_answer_fails_the_watch(unit):
    """A failed `systemctl show` leaves the first unit without a state, and the others out."""
    watch = ProcessWatch(App("web", Path(), processes=(Process("queue", "x"),)))
    with pytest.raises(ProcessFailed, match="systemd does not say"):
        watch.see(as_workers({unit: ("", 0, "")}), 0)
