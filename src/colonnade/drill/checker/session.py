"""Session: does a user see what they have just done, and never an older state again?

Read your writes and monotonic reads (Terry et al., Session Guarantees, 1994), each session for itself.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import accumulate
from math import inf

from colonnade.drill.checker.finding_text import EXAMPLES, amount, results, undecided, who
from colonnade.drill.history import History, Operation, Result
from colonnade.drill.judgement.verdict import Finding, Verdict


@dataclass(frozen=True, slots=True)
class Known:
    """The session had this value at this time: a write of it was acknowledged, or a read showed it."""

    at: float
    value: float
    until: float
    """A fault that may have taken the value with it was injected then."""


@dataclass(frozen=True, slots=True)
class Judged:
    """A read, and the least value that it had to return."""

    read: Operation
    least: float

    @property
    def stale(self) -> bool:
        """Returns whether the read returned less than the session already knew."""
        return _value(self.read) < self.least


@dataclass(frozen=True, slots=True)
class Allowance:
    """What was written then, in seconds of the history, a fault may have taken with it."""

    since: float
    fault: float
    until: float

    def holds(self, started: float, ended: float) -> bool:
        """Returns whether the fault may have lost this write: acknowledged before it, or answered in time after it."""
        return self.since < ended and started <= self.until


def check(history: History, grace: float = 0.0, unnoticed: Mapping[str, float] | None = None) -> Finding:
    """Checks that no session read an older value than it already knew.

    The client is the session. A value is a counter that only grows, or None where a read found no session.

    A read must return no less than any write of its session that was acknowledged, and any value that was read, before
    it started. Both allowances, in seconds, are for sessions in a cache. A write that had been sent before a fault was
    injected and was acknowledged less than `grace` before it may be lost, to reads that end after the fault; so may one
    sent up to `unnoticed` after it, by the fault's name.

    stale: reads that returned less. lost_sessions: a stale read found nothing, or the last read was still behind.
    """
    operations = history.of("session")
    allowed = sorted(_allowances(history, grace, unnoticed or {}), key=lambda allowance: allowance.fault)
    sessions = defaultdict[str, list[Operation]](list)
    for operation in operations:
        sessions[operation.client].append(operation)
    judged = [list(_judge(of_session, allowed)) for of_session in sessions.values()]
    return _finding(judged, operations)


def _allowances(history: History, grace: float, unnoticed: Mapping[str, float]) -> Iterator[Allowance]:
    """Yields, for each fault, the span of time whose writes it may lose."""
    for injection in history.injections:
        if injection.injected is not None and injection.fault == "recover":
            # A recovery that may lose commits deletes all sessions.
            yield Allowance(-inf, injection.injected, injection.healed or inf)
        elif injection.injected is not None and grace > 0:
            yield Allowance(
                injection.injected - grace, injection.injected, injection.injected + unnoticed.get(injection.fault, 0.0)
            )


def _judge(operations: Sequence[Operation], allowed: Sequence[Allowance]) -> Iterator[Judged]:
    """Yields each read with the least value that it had to return, by start. It skips reads before any known value."""
    reads = [
        operation for operation in operations if operation.kind == "session.read" and operation.result is Result.OK
    ]
    known_values = sorted(_known_values(operations, allowed), key=lambda known_value: known_value.at)
    firm, frail = (
        [known_value for known_value in known_values if known_value.until == inf],
        [known_value for known_value in known_values if known_value.until < inf],
    )
    times, highest = (
        [known_value.at for known_value in firm],
        [-inf, *accumulate((known_value.value for known_value in firm), max)],
    )
    for read in sorted(reads, key=lambda operation: operation.started):
        kept = (
            known_value.value
            for known_value in frail
            if known_value.at < read.started and read.ended < known_value.until
        )
        least = max((highest[bisect_left(times, read.started)], *kept))
        if least > -inf:
            yield Judged(read, least)


def _known_values(operations: Sequence[Operation], allowed: Sequence[Allowance]) -> Iterator[Known]:
    """Yields each value that the session wrote or read, with the time until which it must hold.

    After a loss the same value may be written again, so a value comes from the latest write by then.
    """
    written = defaultdict[int, list[Operation]](list)
    for operation in sorted(operations, key=lambda operation: operation.started):
        if operation.kind == "session.write" and operation.result is not Result.FAIL:
            written[operation.value].append(operation)
    for operation in operations:
        if operation.result is Result.OK and operation.value is not None:
            source = next(
                (write for write in reversed(written[operation.value]) if write.started <= operation.ended), operation
            )
            # A write without an answer may have happened at any time until it was read.
            lost = (allowance.fault for allowance in allowed if allowance.holds(source.started, operation.ended))
            yield Known(operation.ended, operation.value, next(lost, inf))


def _value(read: Operation) -> float:
    """Returns the value of a read, or minus infinity if it found no session."""
    return -inf if read.value is None else float(read.value)


def _finding(judged: Sequence[Sequence[Judged]], operations: Sequence[Operation]) -> Finding:
    """Counts stale reads and lost sessions, and returns the finding."""
    stale = [judged_read for of_session in judged for judged_read in of_session if judged_read.stale]
    counts = {
        "checked": sum(len(of_session) for of_session in judged),
        "sessions": sum(bool(of_session) for of_session in judged),
        "stale": len(stale),
        "lost_sessions": sum(_lost(of_session) for of_session in judged),
        **results([operation for operation in operations if operation.kind == "session.write"]),
    }
    if not counts["checked"]:
        return undecided("session", "nothing was checked: no read after a write or another read", counts)
    verdict = Verdict.FAIL if stale else Verdict.PASS
    return Finding("session", verdict, _text(counts), counts, tuple(_example(read) for read in stale[:EXAMPLES]))


def _lost(reads: Sequence[Judged]) -> bool:
    """Returns whether a session was lost: a stale read found no session, or its last read was stale."""
    return any(judged.stale and judged.read.value is None for judged in reads) or any(
        judged.stale for judged in reads[-1:]
    )


def _text(counts: dict[str, int]) -> str:
    """Sums up in one line how many reads were stale."""
    reads = f"{amount(counts['checked'], 'read')} in {amount(counts['sessions'], 'session')}"
    if not counts["stale"]:
        return f"{reads}, none stale"
    return f"{counts['stale']:,} of {reads} stale, {amount(counts['lost_sessions'], 'session')} lost"


def _example(judged: Judged) -> str:
    """Describes one stale read."""
    answer = "nothing" if judged.read.value is None else judged.read.value
    return f"session {who(judged.read)} read {answer}, at least {judged.least:g} was known"
