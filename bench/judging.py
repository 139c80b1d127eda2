"""The processor time that it takes to check, measure and report a long drill."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace
from pathlib import Path
from random import Random
from time import process_time

from tests.drill.checker.histories import history
from tests.drill.checker.lists import serializable, snapshot
from tests.drill.stories import primary_lost

from bench.row import Row, at_most
from colonnade.drill.checker import append, http, ledger
from colonnade.drill.history import History, Operation, Result
from colonnade.drill.judgement.measure import numbers
from colonnade.drill.judgement.outcome import Campaign
from colonnade.drill.report.html import as_html

RESULTS = (Result.OK, Result.OK, Result.OK, Result.UNKNOWN, Result.FAIL)
# The length of the story of a lost primary.
STORY_SECONDS = 75


def judged(spec: Path) -> Iterable[Row]:
    entries = History(operations("ledger.add"))
    final = dict.fromkeys(("primary", "replica a", "replica b"), frozenset(map(str, range(1000, 100_000))))
    yield timed("check of 100,000 ledger entries", 2, ledger.check, entries, final)
    requests = history(*operations("http.get"), faults=range(0, 100, 10))
    yield timed("check of 100,000 requests", 2, lambda: http.check(requests, window=1.0))
    chance = Random(1)
    for name, transactions in (
        ("serializable", serializable(chance, 5000, 100)),
        ("snapshot", snapshot(chance, 5000, 100)),
        ("all stale", with_short_reads(serializable(chance, 5000, 100))),
    ):
        yield timed(f"check of 5,000 transactions, {name}", 5, append.check, History(transactions))
    yield timed("numbers of 50,000 operations", 0.5, numbers, primary_lost(rate=50_000 / STORY_SECONDS).history)
    yield timed("report of 30,000 operations", 3, as_html, Campaign((primary_lost(rate=30_000 / STORY_SECONDS),)))


def timed(target: str, limit: float, work: Callable[..., object], *arguments: object) -> Row:
    began = process_time()
    work(*arguments)
    return at_most(target, process_time() - began, limit, "s", remark="processor time")


def operations(kind: str) -> tuple[Operation, ...]:
    return tuple(
        Operation(f"c{n % 50}", kind, str(n), None, n / 1000, n / 1000, n / 1000 + 0.05, RESULTS[n % 5])
        for n in range(100_000)
    )


def with_short_reads(transactions: Iterable[Operation]) -> tuple[Operation, ...]:
    """Every read ends a few elements early."""
    return tuple(
        replace(transaction, value=[[name, key, shortened(value)] for name, key, value in transaction.value])
        for transaction in transactions
    )


def shortened(value: object) -> object:
    return value[: -len(value) // 5] if isinstance(value, list) else value
