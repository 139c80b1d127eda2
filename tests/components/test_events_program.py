"""The program that follows the journal, as it is installed."""

import json
import subprocess

from colonnade.components.events import PROGRAM
from colonnade.model.events import METRIC
from tests.sites import designed, install_program


def test_an_event_that_the_journal_has_twice_is_one_sample(tmp_path):
    entry = {"_PID": "1", "UNIT": "patroni.service", "MESSAGE": "Stopping Patroni", "__REALTIME_TIMESTAMP": "1500000"}
    (journalctl := tmp_path / "journalctl").write_text("#!/bin/sh\n" + f"echo '{json.dumps(entry)}'\n" * 2)
    journalctl.chmod(0o755)
    program, metrics = install_program(designed("trio"), "a", PROGRAM, tmp_path), tmp_path / "events.prom"
    settings = program.with_suffix(".json")
    settings.write_text(json.dumps(json.loads(settings.read_text()) | {"file": str(metrics)}))
    done = subprocess.run([program], env={"PATH": tmp_path}, capture_output=True, text=True)
    assert done.stderr == "journalctl has ended\n"
    _, kind, sample = metrics.read_text().splitlines()
    assert kind == f"# TYPE {METRIC} gauge"
    assert "Patroni on a was stopped" in sample and sample.endswith(',at="1.500"} 1.5')
