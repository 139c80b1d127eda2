"""Findings on their way to the dashboard: through files on the monitors and Prometheus."""

from __future__ import annotations

from dataclasses import replace

from colonnade.model.diagnosis import BREAKS, HELP, RUN, Diagnosis, as_samples, from_samples
from colonnade.model.diagnostic import DAY
from colonnade.model.finding import Finding
from colonnade.onhost.lib.metrics import as_text

AT = 1_790_000_000.0
DISK = Finding("error", "db1", 'the disk "/" is full', "a larger disk", days=9)
REBOOT = Finding("warning", "lb1", "a reboot is required", "colonnade patch")


def scraped(monitor: str, diagnosis: Diagnosis) -> list[tuple[dict[str, str], float]]:
    """As Prometheus names the labels of one monitor's file."""
    samples = []
    for sample in as_samples(diagnosis):
        labels = {("exported_server" if name == "server" else name): value for name, value in sample.labels.items()}
        samples.append(({**labels, "__name__": sample.name, "server": monitor}, sample.value))
    return samples


def test_days_count_down_until_the_next_run() -> None:
    diagnosis = from_samples(scraped("mon1", Diagnosis(AT, (REBOOT, DISK))), AT + 2 * DAY)
    assert diagnosis == Diagnosis(AT, (replace(DISK, days=7.0), REBOOT))


def test_the_latest_run_counts() -> None:
    """mon2 could not be reached the last time."""
    samples = [*scraped("mon2", Diagnosis(AT - DAY, (DISK,))), *scraped("mon1", Diagnosis(AT, ()))]
    assert from_samples(samples, AT) == Diagnosis(AT, ())
    assert from_samples([], AT) is None


def test_the_same_finding_twice_is_one_sample() -> None:
    assert len(list(as_samples(Diagnosis(AT, (DISK, replace(DISK, days=8)))))) == 2


def test_the_file_is_prometheus_text() -> None:
    lines = as_text(as_samples(Diagnosis(AT, (DISK,))), HELP).splitlines()
    assert f"{RUN} 1790000000" in lines
    labels = 'severity="error",server="db1",problem="the disk \\"/\\" is full",hint="a larger disk"'
    assert f"{BREAKS}{{{labels}}} {1_790_000_000 + 9 * 86400}" in lines
