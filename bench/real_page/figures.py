"""The figures of the benchmark, computed from its turns."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from statistics import median, quantiles, stdev
from typing import NamedTuple, TypeVar

from bench.row import Row, at_least, at_most

T = TypeVar("T")


class Aims(NamedTuple):
    """Each is the site's figure, divided by the rival's."""

    processor_time: float
    rate: float
    p99: float


AIMS = {1: Aims(1.05, 0.95, 1.3), 3: Aims(1.1, 0.9, 1.5)}
"""By the number of servers."""
RIVALS = {1: "the plain server", 3: "built by hand"}
SHARE = 0.6
"""The arrival rate at which response times are compared, as a share of the rival's highest rate."""
ON_PATH = re.compile("workers|colonnade-web|colonnade-endpoints|haproxy|nginx|caddy|patroni|postgresql|valkey")
"""The units that a request passes. A timer that falls into one turn would outweigh the requests."""
BATCHES = 10
# Smaller units are in the total only.
LEAST_MILLISECONDS = 0.02


@dataclass(frozen=True)
class Usage:
    """The processor time of a side's machines during some seconds."""

    seconds: float
    used: Counter[str]
    """Microseconds by unit."""

    @property
    def percent(self) -> float:
        """Of one core."""
        return self.used.total() / self.seconds / 1e4


@dataclass(frozen=True)
class Turn:
    """Some requests of one side."""

    times: list[float]
    """The seconds of each request."""
    loaded: Usage
    unloaded: Usage
    """The same machines without requests."""


Round = tuple[Turn, Turn]
"""A turn of the site, and a turn of its rival."""


@dataclass(frozen=True)
class Comparison:
    """Of one app."""

    servers: int
    mixed: list[Round]
    """Nine pages for each note, without a queue."""
    writes: list[Round]
    """Only notes."""
    busy: list[Round]
    """At each side's highest rate."""
    arrivals: list[Round]
    """At SHARE of the rival's highest rate."""

    @property
    def capacity(self) -> float:
        """The rival's highest rate."""
        return rate([theirs for _, theirs in self.busy])


def milliseconds_by_unit(turns: Sequence[Turn]) -> dict[str, float]:
    """Returns the processor time that a request adds to what the units use without requests."""
    loaded, unloaded = Counter[str](), Counter[str]()
    for turn in turns:
        loaded.update(turn.loaded.used)
        unloaded.update(turn.unloaded.used)
    scale = sum(turn.loaded.seconds for turn in turns) / sum(turn.unloaded.seconds for turn in turns)
    requests = len(_times(turns))
    return {unit: (used - scale * unloaded[unit]) / requests / 1000 for unit, used in loaded.most_common()}


def milliseconds(turns: Sequence[Turn]) -> float:
    """Returns the processor time of a request in the units on its path."""
    return sum(used for unit, used in milliseconds_by_unit(turns).items() if ON_PATH.search(unit))


def rate(turns: Sequence[Turn]) -> float:
    return len(_times(turns)) / sum(turn.loaded.seconds for turn in turns)


def p99(turns: Sequence[Turn]) -> float:
    return quantiles(_times(turns), n=100, method="inclusive")[-1]


def ratio(figure: Callable[[Sequence[Turn]], float], rounds: Sequence[Round]) -> tuple[float, float]:
    """Returns the site's figure divided by the rival's, and twice the standard error of that over batches of rounds."""

    def of(some: Sequence[Round]) -> float:
        return figure([ours for ours, _ in some]) / figure([theirs for _, theirs in some])

    batches = [of(batch) for batch in _batches(rounds)]
    return of(rounds), 2 * stdev(batches) / len(batches) ** 0.5


def _batches(rounds: Sequence[T]) -> list[Sequence[T]]:
    size = max(1, len(rounds) // BATCHES)
    return [rounds[start : start + size] for start in range(0, len(rounds) - size + 1, size)]


def comparison_rows(app: str, result: Comparison) -> Iterator[Row]:
    aims, rival = AIMS[result.servers], RIVALS[result.servers]
    yield Row(f"{app} on {result.servers} server{'s' if result.servers > 1 else ''}", f"against {rival}")
    times, error = ratio(milliseconds, result.mixed)
    yield at_most("  processor time for each request", times, aims.processor_time, "times", remark=f"± {error:.2f}")
    for label, turns in zip(("the site", rival), zip(*result.mixed, strict=True), strict=True):
        yield from _unit_rows(label, turns)
    times, error = ratio(milliseconds, result.writes)
    yield Row("  the same for a request that writes", f"{times:.2f} times, ± {error:.2f}")
    times, error = ratio(rate, result.busy)
    yield at_least("  the highest rate", times, aims.rate, "times", remark=f"± {error:.2f}, of {result.capacity:.0f}")
    times, error = ratio(p99, result.arrivals)
    yield at_most(f"  p99 at {SHARE:.0%} of the rival's rate", times, aims.p99, "times", remark=f"± {error:.2f}")
    for label, turns in zip(("the site", rival), zip(*result.arrivals, strict=True), strict=True):
        yield Row(f"    {label}", _latency(turns))


def cache_rows(hits: Sequence[Turn], misses: Sequence[Turn]) -> Iterator[Row]:
    times = milliseconds(hits) / milliseconds(misses)
    yield Row("  a hit of page_cache against the uncached page", f"{times:.3f} times the processor time")
    for label, turns in (("a hit", hits), ("the uncached page", misses)):
        yield from _unit_rows(label, turns)
        yield Row("      latency", _latency(turns))


def _unit_rows(label: str, turns: Sequence[Turn]) -> Iterator[Row]:
    yield Row(f"    {label}", f"{milliseconds(turns):.2f} ms, {len(_times(turns))} requests")
    for unit, used in milliseconds_by_unit(turns).items():
        if abs(used) >= LEAST_MILLISECONDS:
            yield Row(f"      {unit}", f"{used:.2f}{'' if ON_PATH.search(unit) else ', not counted'}")


def _times(turns: Sequence[Turn]) -> list[float]:
    return [time for turn in turns for time in turn.times]


def _latency(turns: Sequence[Turn]) -> str:
    times = _times(turns)
    return f"median {1000 * median(times):.1f} ms, p99 {1000 * p99(turns):.1f} ms, {len(times)} requests"
