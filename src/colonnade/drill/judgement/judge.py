"""Turns a record into findings and measures: runs every checker and compares each number with its budget."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

from colonnade.drill.checker import append, http, ledger, primaries, reads, session
from colonnade.drill.history import History
from colonnade.drill.judgement.budget import Budget, measures
from colonnade.drill.judgement.measure import numbers
from colonnade.drill.judgement.verdict import Finding, Measure, Verdict

# What was written to the cache within this time before its primary was lost may be lost with it, if the cache may drop
# keys or several servers fail. In all other cases the checker `tasks` allows no loss.
CACHE_GRACE = 1.0
# Cut off from its replicas alone, it is still asked until it refuses writes itself: it hears of them once a second, and
# misses them after 4 whole ones (min-replicas-max-lag). An application on its own server reaches it in any cut.
CACHE_DETECTION_SECONDS = {"cut-databases": 6.0, "cut-peers": 6.0}

Final = Mapping[str, Mapping[str, frozenset[str]]]


def judge(
    history: History, final: Final, budget: Budget, extra: tuple[Finding, ...]
) -> tuple[tuple[Finding, ...], tuple[Measure, ...]]:
    """Runs the checkers. Returns their findings after the drill's own `extra`, and every number with its limit."""
    findings = (*extra, *_findings(history, final, budget))
    return findings, measures(budget, numbers(history, findings, window=budget.window))


def _findings(history: History, final: Final, budget: Budget) -> Iterator[Finding]:
    """Yields the finding of each checker whose workload is in the history."""
    checks: dict[str, Callable[[], Finding]] = {
        "http": lambda: http.check(history, budget.window),
        "ledger": lambda: ledger.check(history, final.get("ledger", {})),
        "files": lambda: ledger.check(history, final.get("files", {}), ledger.FILES),
        "tasks": lambda: ledger.check(history, final.get("tasks", {}), ledger.TASKS),
        "append": lambda: append.check(history),
        "session": lambda: session.check(history, CACHE_GRACE, CACHE_DETECTION_SECONDS),
        "primaries": lambda: primaries.check(history),
        "reads": lambda: reads.check(history),
    }
    for name, check in checks.items():
        # An application without a session page, a drill without SQL: nothing was asked, so nothing is missing.
        if history.of(name):
            yield _guarded(name, check)


def _guarded(name: str, check: Callable[[], Finding]) -> Finding:
    """Runs a checker, and turns its crash into an unknown verdict, so that it hides no other checker's finding."""
    try:
        return check()
    except Exception as error:
        return Finding(name, Verdict.UNKNOWN, f"the checker crashed: {type(error).__name__}: {error}")
