"""The table of the failover series: one row for each run, and its summary."""

from __future__ import annotations

import csv
from collections.abc import Iterable, Iterator
from dataclasses import asdict, dataclass, fields
from itertools import count
from pathlib import Path
from statistics import median

from bench.random_failures import LOSSES
from colonnade.drill.judgement.budget import named
from colonnade.drill.judgement.measure import percentile
from colonnade.drill.judgement.outcome import Outcome
from colonnade.drill.judgement.verdict import Verdict

# Seconds beyond the write outage after which a request counts as stuck.
STUCK = 10


@dataclass(frozen=True, slots=True)
class Failover:
    """One row. All text, as the file has it."""

    number: str
    started: str
    """UTC, ISO 8601."""
    machines: str
    busy: str
    """Percent of the computer's processor time that was in use during the run."""
    faults: str
    """`base cut 12.5 s`, `patroni kill-all 3.0 s after 4.1 s`; with `+` in between."""
    write_gap: str
    """The write outage in seconds; empty where nothing was measured."""
    slowest: str
    """Seconds that the slowest request took. It shows an outage of a single app server."""
    lost: str
    """Acknowledged writes that are missing afterwards."""
    wrong: str
    """Checkers that failed, or why the run is inconclusive."""

    @property
    def kind(self) -> str:
        """Of its first fault: `base cut`."""
        return " ".join(self.faults.split()[:2])

    @property
    def is_single_loss(self) -> bool:
        """Whether only the primary's server was lost, for so long that its return cannot have shortened the outage."""
        component, fault, seconds, _, *second_fault = self.faults.split()
        is_long = float(seconds) >= named("primary-lost-fast").write_gap
        return (component, fault) in LOSSES and is_long and not second_fault


def as_row(outcome: Outcome, busy: float) -> Failover:
    values = {measure.name: measure.value for measure in outcome.measures}
    wrong = [finding.checker for finding in outcome.findings if finding.verdict is Verdict.FAIL]
    gap, lost = values.get("longest_write_gap"), values.get("lost")
    return Failover(
        number=str(outcome.seed),
        started=outcome.started,
        machines=str(len(outcome.site.servers)),
        busy=f"{busy:.0f}",
        faults=" + ".join(_faults(outcome)),
        write_gap="" if gap is None else f"{gap:.2f}",
        slowest=f"{max((request.latency for request in outcome.history.of('http')), default=0):.2f}",
        lost="" if lost is None else f"{lost:.0f}",
        wrong="; ".join((*wrong, *outcome.inconclusive_reasons)).replace("\n", " "),
    )


def _faults(outcome: Outcome) -> Iterator[str]:
    first = min((step.injected or 0.0 for step in outcome.schedule), default=0.0)
    for step in outcome.schedule:
        begins, ends = step.injected or 0.0, step.healed or 0.0
        after = f" after {begins - first:.1f} s" if begins > first else ""
        yield f"{step.component} {step.fault} {ends - begins:.1f} s{after}"


def read_table(path: Path) -> list[Failover]:
    """In the order of their numbers."""
    if not path.exists():
        return []
    with path.open(newline="") as file:
        return sorted((Failover(**row) for row in csv.DictReader(file)), key=lambda row: int(row.number))


def append(path: Path, failover: Failover) -> None:
    with path.open("a", newline="") as file:
        writer = csv.DictWriter(file, [field.name for field in fields(Failover)], lineterminator="\n")
        if file.tell() == 0:
            writer.writeheader()
        writer.writerow(asdict(failover))


def free_numbers(path: Path) -> Iterator[int]:
    """The numbers without a row, lowest first."""
    taken = {int(row.number) for row in read_table(path)}
    return (number for number in count(1) if number not in taken)


def summary(failovers: Iterable[Failover]) -> Iterator[str]:
    """The write outage for each kind of fault, and every run in which something went wrong."""
    rows = list(failovers)
    yield f"{len(rows)} runs, {sum(int(row.lost or 0) for row in rows)} lost writes"
    yield f"{'first fault':<30}{'runs':>5}{'median':>9}{'p95':>9}{'longest':>9}   write outage in s"
    for kind in sorted({row.kind for row in rows}):
        yield _spread(kind, [row for row in rows if row.kind == kind])
    losses = [row for row in rows if row.is_single_loss]
    for machines in sorted({row.machines for row in losses}, key=int):
        yield _spread(f"one of {machines} servers is lost", [row for row in losses if row.machines == machines])
    for row in rows:
        if row.wrong:
            yield f"{row.number}: {row.faults}: {row.wrong}"
        if float(row.slowest) > float(row.write_gap or 0) + STUCK:
            yield f"{row.number}: {row.faults}: a request took {row.slowest} s"


def _spread(name: str, rows: list[Failover]) -> str:
    gaps = sorted(float(row.write_gap) for row in rows if row.write_gap)
    if not gaps:
        return f"{name:<30}{0:>5}"
    return f"{name:<30}{len(gaps):>5}{median(gaps):>9.2f}{percentile(gaps, 950):>9.2f}{gaps[-1]:>9.2f}"
