"""Decides from the results of requests whether an app's visitors get errors now. Pure. docs/design/monitoring.md"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from statistics import median_low

from colonnade.model.app import App
from colonnade.observe.refusals import Refusal, sum_refusals
from colonnade.onhost.steps.visitor_results import ABANDONED, ANSWERED, ERROR, Results

WINDOW = 300
"""Seconds for which results are read."""
# Failures that make a verdict: so many of a tenth of the requests, or fewer of most requests.
ENOUGH, FEWEST = 10, 5
SOME, MOST, NEARLY_ALL = 0.1, 0.5, 0.9
# Seconds: the least that a share is taken over, and that failures must have stopped for.
SHORTEST = 5
# Failures have stopped when so many more should have come at their pace.
MISSING = 6
# Seconds within which a worker's answer shows that pages answer now.
JUST_NOW = 2


@dataclass(frozen=True, slots=True)
class Ended:
    """Requests that have ended alike in one second."""

    age: int
    result: str
    path: str
    requests: int


@dataclass(frozen=True, slots=True)
class Tally:
    """The requests of the last seconds."""

    seconds: int
    requests: int
    failed: int
    paths: tuple[str, ...]
    """With their methods. The path with the most failures is the first."""

    @property
    def share(self) -> float:
        return self.failed / self.requests if self.requests else 0.0

    def __str__(self) -> str:
        span = f"{self.seconds} s" if self.seconds < 120 else f"{self.seconds / 60:.0f} min"
        if not self.requests:
            return f"no requests in the last {span}"
        share = f" ({self.share * 100:.3g} %)" if self.failed else ""
        return f"{self.failed:,} of {self.requests:,} requests failed in the last {span}{share}"


@dataclass(frozen=True, slots=True)
class Visitors:
    """What the visitors of one app get."""

    recent: Tally
    failing: Tally | None
    """The latest failures, if they are many and have not stopped."""
    calm_seconds: int | None = None
    """Since the last failure, if there was any."""
    refusals: tuple[Refusal, ...] = ()
    """Of the time of `recent`, the most frequent first."""
    main_refusal: Refusal | None = None
    """The most frequent refusal in the time of `failing`, if refusals are most of those failures."""
    is_shedding: bool = False
    """The proxy refuses a part of the requests, and workers answer others."""

    def __str__(self) -> str:
        if self.failing or self.calm_seconds is None or self.calm_seconds < SHORTEST:
            return str(self.recent)
        return f"{self.recent}, none in the last {self.calm_seconds} s"


def front_page(app: App) -> str:
    return f"{app.prefix.rstrip('/')}/"


def ignored_path(app: App) -> str:
    """Returns the app's health page, whose requests come from monitors. A front page has visitors in any case."""
    return "" if app.health.rstrip("/") == app.prefix.rstrip("/") else app.health


def judge_visitors(app: str, answers: Collection[Results]) -> Visitors:
    """Judges an app by the answers of all web servers."""
    seconds = min(answer["seconds"] for answer in answers)
    counts = []
    for answer in answers:
        for name, age, result, path, requests in answer["counts"]:
            if name == app and age < seconds:
                counts.append(Ended(age, result, path, requests))
    calm_seconds = min((count.age for count in counts if count.result != ANSWERED), default=None)
    recent = _tally(counts, (ERROR, ABANDONED), seconds)
    failing = _failing(counts)
    visitors = Visitors(recent, failing, calm_seconds, _refusals(app, answers, seconds))
    if not failing:
        return visitors
    refusals = _refusals(app, answers, failing.seconds)
    if sum(refusal.requests for refusal in refusals) <= MOST * failing.failed:
        return visitors
    is_answered = any(count.result == ANSWERED and count.age < JUST_NOW for count in counts)
    return replace(visitors, main_refusal=refusals[0], is_shedding=is_answered)


def _refusals(app: str, answers: Iterable[Results], seconds: int) -> tuple[Refusal, ...]:
    logged = []
    for answer in answers:
        for name, age, text, requests in answer["refusals"]:
            if name == app and age < seconds:
                logged.append((age, text, requests))
    return sum_refusals(logged)


def _failing(counts: Sequence[Ended]) -> Tally | None:
    """Returns the tally of ongoing failures if they are enough to call the app failing, or else None."""
    failures = _ongoing(counts, (ERROR, ABANDONED))
    if failures and failures.share > MOST:
        return failures
    # Visitors also abandon the long polls of a healthy app.
    errors = _ongoing(counts, (ERROR,))
    return errors if errors and errors.failed >= ENOUGH and errors.share >= SOME else None


def _ongoing(counts: Sequence[Ended], results: Collection[str]) -> Tally | None:
    """Returns the requests since the latest few failures began. None if the failures are too few, or have stopped."""
    ages = _latest_ages(count for count in counts if count.result in results)
    if not ages:
        return None
    silence = ages[0]
    tally = _tally(counts, results, max(SHORTEST, ages[-1] + 1))
    answered_since = sum(count.requests for count in counts if count.age < silence and count.result == ANSWERED)
    missing_by_time = silence / _usual_gap(ages, tally)
    missing_by_requests = answered_since * tally.failed / (tally.requests - answered_since)
    has_stopped = silence >= SHORTEST and max(missing_by_time, missing_by_requests) >= MISSING
    return None if has_stopped or tally.failed < FEWEST else tally


def _usual_gap(ages: Sequence[int], tally: Tally) -> int:
    """Returns the seconds that usually pass between two failures."""
    if tally.share > MOST:
        # The requests of one visitor fail together, so the pace is that of the visitors.
        ages = sorted(set(ages))
    gaps = [max(1, older - newer) for newer, older in pairwise(ages)]
    # One gap is no pace: it may lie between an outage that is over and a stray error.
    return median_low(gaps) if len(gaps) > 1 else 1


def _latest_ages(failures: Iterable[Ended]) -> list[int]:
    """Returns the age of each of the latest failures, the newest first."""
    ages = []
    for failure in sorted(failures, key=lambda failure: failure.age):
        ages += [failure.age] * failure.requests
    return ages[:ENOUGH]


def _tally(counts: Iterable[Ended], failed_results: Collection[str], seconds: int) -> Tally:
    requests, by_path = 0, Counter[str]()
    for count in counts:
        if count.age < seconds:
            requests += count.requests
            if count.result in failed_results:
                by_path[count.path] += count.requests
    return Tally(seconds, requests, by_path.total(), tuple(path for path, _ in by_path.most_common()))
