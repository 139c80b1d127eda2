"""Counts visitors' requests by kind of page, and tells a difference in failures from chance. Pure."""

from __future__ import annotations

import math
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from colonnade.onhost.steps.visitor_results import Row

ANY_NAME = "*"
# A part of a path is a name, such as a slug, if it has fewer requests than a page needs for a verdict of its own,
# and so many such values stand at its position.
RARE_REQUESTS, LEAST_NAMES = 10, 3
MOST_PARTS = 8
# On a busy site the smallest difference is certain. It has to matter too.
LEAST_FAILURES, LEAST_SHARE, LEAST_ODDS = 3, 0.01, 3
# Outcomes that are less likely are left out of a sum, which keeps `chance` quick for large counts.
NEGLIGIBLE = 1e-12


class Count(NamedTuple):
    requests: int = 0
    failures: int = 0

    @property
    def successes(self) -> int:
        return self.requests - self.failures

    @property
    def mostly_fails(self) -> bool:
        return self.failures >= LEAST_FAILURES and self.failures > self.successes

    def __str__(self) -> str:
        return f"{self.failures:,} of {self.requests:,}"


def total(counts: Iterable[Count]) -> Count:
    return Count(*map(sum, zip(*counts, strict=True)))


def merged(rows: Iterable[Row], more: Iterable[Row]) -> list[Row]:
    """Adds up the rows of each worker and page, so that a long watch does not keep a row for each second."""
    counts: dict[tuple[str, str], Count] = defaultdict(Count)
    for worker, page, requests, failures in (*rows, *more):
        counts[worker, page] = total((counts[worker, page], Count(requests, failures)))
    return [(worker, page, *count) for (worker, page), count in counts.items()]


def page_kinds(rows: Iterable[Row]) -> dict[str, str]:
    """Returns the kind of each page. `GET /products/red-hat` is of the kind `GET /products/*`, if it is one of many."""
    requests: Counter[str] = Counter()
    for _, page, count, _ in rows:
        requests[page] += count
    parts_of = {page: page.split("/") for page in requests}
    for position in range(1, MOST_PARTS):
        siblings: dict[tuple[object, ...], list[str]] = defaultdict(list)
        for page, parts in parts_of.items():
            if position < len(parts) and parts[position]:
                siblings[len(parts), *parts[:position]].append(page)
        for pages in siblings.values():
            names = _names((parts_of[page][position], requests[page]) for page in pages)
            for page in pages:
                if parts_of[page][position] in names:
                    parts_of[page][position] = ANY_NAME
    return {page: "/".join(parts) for page, parts in parts_of.items()}


def _names(values_with_requests: Iterable[tuple[str, int]]) -> set[str]:
    """Returns the values at one position of some paths that are names, and not routes of the app."""
    requests: Counter[str] = Counter()
    for value, count in values_with_requests:
        requests[value] += count
    rare = {value for value, count in requests.items() if count < RARE_REQUESTS}
    return rare if len(rare) >= LEAST_NAMES else set()


def count_by_kind(rows: Iterable[Row], kinds: Mapping[str, str]) -> defaultdict[str, Count]:
    counts: defaultdict[str, Count] = defaultdict(Count)
    for _, page, requests, failures in rows:
        counts[kinds[page]] = total((counts[kinds[page]], Count(requests, failures)))
    return counts


def is_worse(count: Count, other: Count) -> bool:
    """Returns whether `count` has more failures than `other`, by a difference that matters."""
    has_higher_odds = count.failures * other.successes > LEAST_ODDS * other.failures * count.successes
    return has_higher_odds and count.failures >= LEAST_SHARE * count.requests


def is_clearly_worse(pairs: Sequence[tuple[Count, Count]], limit: float) -> bool:
    """Returns whether the first side of the pairs is worse, and the chance of such a difference is below `limit`."""
    return is_worse(total(count for count, _ in pairs), total(other for _, other in pairs)) and chance(pairs) < limit


def chance(pairs: Iterable[tuple[Count, Count]]) -> float:
    """Returns how likely equal releases give the first side of the pairs at least so many failures.

    Each pair is one kind of page. This is Fisher's exact test with a stratum for each pair, so a side does not look
    worse because it got more requests for a page that fails on both sides.
    """
    observed = 0
    likelihoods = {0: 1.0}
    for count, other in pairs:
        observed += count.failures
        combined: dict[int, float] = defaultdict(float)
        for failures, likelihood in _failures_by_chance(count, other).items():
            for earlier_failures, earlier_likelihood in likelihoods.items():
                combined[earlier_failures + failures] += earlier_likelihood * likelihood
        likelihoods = {failures: value for failures, value in combined.items() if value > NEGLIGIBLE}
    return sum(likelihood for failures, likelihood in likelihoods.items() if failures >= observed)


def _failures_by_chance(count: Count, other: Count) -> dict[int, float]:
    """Returns how likely each number of failures is for the first side, if failures fall on requests at random."""
    failures = count.failures + other.failures
    all_ways = _log_ways(count.requests + other.requests, failures)
    likelihoods = {}
    for share in range(max(0, failures - other.requests), min(failures, count.requests) + 1):
        ways = _log_ways(count.requests, share) + _log_ways(other.requests, failures - share)
        if (likelihood := math.exp(ways - all_ways)) > NEGLIGIBLE:
            likelihoods[share] = likelihood
    return likelihoods


def _log_ways(among: int, chosen: int) -> float:
    return math.lgamma(among + 1) - math.lgamma(chosen + 1) - math.lgamma(among - chosen + 1)
