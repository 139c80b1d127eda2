"""The log of the test runs of this clone, with one line for each run of the gate or of an area."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

RESULTS = Path("build/test-results.jsonl")


@dataclass(frozen=True)
class Result:
    area: str
    ended: str
    """In UTC, as 2027-01-09T02:11:12."""
    commit: str
    passed: bool
    minutes: float
    load: float
    has_company: bool
    """Another area ran beside it, so the minutes and the load are not this area's alone."""


def append_result(result: Result) -> None:
    RESULTS.parent.mkdir(exist_ok=True)
    with RESULTS.open("a") as log:
        print(json.dumps(asdict(result)), file=log)


def read_results() -> list[Result]:
    """Returns all results, the oldest first."""
    lines = RESULTS.read_text().splitlines() if RESULTS.exists() else []
    return [Result(**json.loads(line)) for line in lines]


def oldest_first(results: Sequence[Result], names: Iterable[str]) -> list[str]:
    """Sorts areas by their last pass. Areas without a pass come first, and of those the areas that never ran."""
    last_pass = {result.area: result.ended for result in results if result.passed}
    last_run = {result.area: result.ended for result in results}
    return sorted(names, key=lambda name: (last_pass.get(name, ""), last_run.get(name, "")))
