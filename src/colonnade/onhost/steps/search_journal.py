"""Filters a journal for `colonnade logs`, so that only the wanted entries leave the server.

journalctl finds a text many times faster than it prints JSON, but knows no tracebacks. So it names the hits, and only
the lines around them are read and grouped.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import closing
from dataclasses import replace
from itertools import islice

from colonnade.onhost.lib.entry_filter import LogFilter
from colonnade.onhost.lib.log_entries import SETTLED, Grouping
from colonnade.onhost.lib.log_lines import Line, journal_entry, parsed
from colonnade.onhost.lib.log_reader import printed_lines

# How the proxies' lines about requests begin. All of these are sent, because the command merges them with other hops.
REQUEST = r'^\{"id":'
# Reading so many lines takes about as long as starting journalctl at another place.
RESTART_COST = 1000
# Lines on each side of a hit that are read of a flood, which has many more within SETTLED.
MOST_AROUND = 3000
BATCH = 500
MICROSECOND = 1e-6

Read = Callable[..., Generator[Line, None, None]]
"""Yields the journal's lines for further options of journalctl. A later option replaces an earlier one."""


def search_journal(
    reader: Sequence[str],
    text: str,
    priority: int | None,
    statuses: Sequence[str],
    is_allowed: Callable[[bytes], bool] = bool,
) -> Iterator[dict[str, object]]:
    """Yields the entries of the journalctl command `reader` that may pass the filter, and marks of its progress."""

    # journalctl would hold a rare hit in its buffer. Two units make a search 5 times slower, and forty 30 times.
    search = ["stdbuf", "-oL", *(word for word in reader if not word.startswith("--unit="))]

    def read(*options: str, is_search: bool = False) -> Generator[Line, None, None]:
        command = [*(search if is_search else reader), *options]
        with closing(printed_lines(command, may_fail=is_search)) as batches:
            yield from (line for batch in batches for raw in batch if is_allowed(raw) and (line := parsed("", raw)))

    since = max((float(word.partition("@")[2]) for word in reader if word.startswith("--since=@")), default=0.0)
    yield from map(journal_entry, wanted_lines(read, LogFilter(text, priority, tuple(statuses)), since))


def wanted_lines(read: Read, wanted: LogFilter, since: float) -> Iterator[Line]:
    """Yields the lines of accepted messages and of all requests. The last mark says where a stream can go on."""
    # A search that ends without a further hit has covered this line.
    last = next(iter([*read("--lines=1")]), None)
    grouping, pattern = Grouping(), hit_pattern(wanted)
    for lines in _around_hits(read, pattern, since) if pattern else _batches(read()):
        for line in lines:
            if not line.is_mark:
                grouping.add(line)
                last = line if last is None or line.time >= last.time else last
        yield from _accepted(grouping, lines[-1].time, wanted)
        yield replace(lines[-1], time=min(lines[-1].time, grouping.oldest_time), cursor="", is_mark=True)
    yield from _accepted(grouping, math.inf, wanted)
    if last:
        yield replace(last, is_mark=True)


def hit_pattern(wanted: LogFilter) -> str:
    """Returns a regular expression that a line of each wanted entry matches, or "" if only grouping can tell."""
    if wanted.statuses:
        return REQUEST
    first_line = wanted.text.partition("\n")[0]
    return first_line and f"{re.escape(first_line)}|{REQUEST}"


def _accepted(grouping: Grouping, read_until: float, wanted: LogFilter) -> Iterator[Line]:
    for entry in grouping.take_settled(read_until):
        if entry.records or wanted.accepts(entry):
            yield from entry.lines


def _around_hits(read: Read, pattern: str, since: float) -> Iterator[list[Line]]:
    """Yields the lines near those that match the pattern, each once."""
    covered = since - MICROSECOND
    with closing(read(f"--grep={pattern}", "--case-sensitive=true", is_search=True)) as hits:
        for hit in hits:
            if hit.time <= covered:
                continue
            start = _start_before(read, hit, max(covered + MICROSECOND, hit.time - SETTLED))
            covered = math.inf
            with closing(read(f"--since=@{start:.6f}")) as following:
                for lines in _batches(_until_quiet(following, re.compile(pattern), hit.time)):
                    covered = lines[-1].time if lines[-1].is_mark else math.inf
                    yield lines
            if covered == math.inf:
                return


def _start_before(read: Read, hit: Line, earliest: float) -> float:
    """Returns the time from which to read, so that the hit's entry is whole."""
    with closing(read(f"--since=@{earliest:.6f}", f"--until=@{hit.time:.6f}", "--reverse")) as earlier:
        return next((line.time for line in islice(earlier, MOST_AROUND, None)), earliest)


def _until_quiet(lines: Iterator[Line], pattern: re.Pattern[str], hit_time: float) -> Iterator[Line]:
    """Yields the lines until the last match is far behind, and then a mark. There is no mark at the journal's end."""
    since_hit, time = 0, 0.0
    for line in lines:
        is_far = since_hit > (RESTART_COST if line.time > hit_time + SETTLED else MOST_AROUND)
        # Lines that were written together have the same time.
        if is_far and line.time > max(hit_time, time):
            yield replace(line, time=line.time - MICROSECOND, is_mark=True)
            return
        since_hit, time = since_hit + 1, line.time
        if pattern.search(line.message):
            since_hit, hit_time = 0, max(hit_time, line.time)
        yield line


def _batches(lines: Iterator[Line]) -> Iterator[list[Line]]:
    while batch := list(islice(lines, BATCH)):
        yield batch
