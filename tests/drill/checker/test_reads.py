"""A read is stale only if the write was acknowledged before the read began."""

from __future__ import annotations

import pytest

from colonnade.drill.checker.reads import check
from colonnade.drill.history import Operation
from colonnade.drill.judgement.verdict import Verdict
from tests.drill.checker.histories import failed, history, ok, unknown


def read(started: float, key: str, *, found: bool, replica: bool = True) -> Operation:
    return ok("reader", started, started + 1, "reads.read", key, {"found": found, "replica": replica})


GOOD = (ok("writer", 0, 1, "reads.write", "1"), read(1, "1", found=True))


def test_a_row_that_a_replica_has_passes_and_a_failed_read_is_only_counted() -> None:
    finding = check(history(*GOOD, failed("reader", 2, 3, "reads.read", "1")))
    assert finding.verdict is Verdict.PASS
    assert finding.counts == {"checked": 1, "by_replicas": 1, "stale": 0, "unanswered": 1}


@pytest.mark.parametrize("replica", [True, False])
def test_a_missed_row_fails_whoever_answered(replica: bool) -> None:
    finding = check(history(*GOOD, ok("writer", 2, 3, "reads.write", "2"), read(3, "2", found=False, replica=replica)))
    assert finding.verdict is Verdict.FAIL
    assert finding.text.startswith("1 of 2 reads missed")
    assert finding.examples == ("reader at 3.000 to 4.000 s missed row 2",)


@pytest.mark.parametrize(
    "write", [ok("writer", 2, 3.5, "reads.write", "2"), unknown("writer", 2, 3, "reads.write", "2")]
)
def test_a_row_that_was_not_acknowledged_before_the_read_may_be_missed(write: Operation) -> None:
    assert check(history(*GOOD, write, read(3, "2", found=False))).verdict is Verdict.PASS


def test_reads_of_the_primary_alone_prove_nothing() -> None:
    assert check(history(GOOD[0], read(1, "1", found=True, replica=False))).verdict is Verdict.UNKNOWN
