"""Lines that belong together become one entry: a request, or a message with its traceback. Pure."""

from __future__ import annotations

import math
from collections import OrderedDict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from colonnade.onhost.lib.log_lines import ERROR, INFO, Line
from colonnade.onhost.lib.log_requests import Record, Request, merged_request, request_record
from colonnade.onhost.lib.log_tracebacks import continues, is_heading, priority_of

# Seconds for which a stream waits for more lines of an entry. nginx writes its buffer within 0.25 s.
HOLD = 0.6
# A program that prints indented lines without end is shown all the same.
LONGEST_HOLD = 5.0
# A load balancer logs a request when the visitor has the last byte, which can be long after the web server.
REMEMBERED_REQUESTS = 50_000
# Seconds of a log after which no more lines are expected for an entry. nginx's lines are out of order by less.
SETTLED = 2.0
# Entries that wait for that time. A flood has more, whose oldest are taken as they are.
MOST_WAITING = 2000


@dataclass(eq=False)
class Entry:
    lines: list[Line]
    records: list[Record] = field(default_factory=list)
    """Of a request: the fields of each line."""
    is_repeat: bool = False
    """A late line of a request that was already handed out."""
    first_arrival: float = 0.0
    last_arrival: float = 0.0

    @property
    def time(self) -> float:
        return self.lines[0].time

    @property
    def request(self) -> Request | None:
        """Returns the request that the entry's records describe, or None for a message."""
        return merged_request(self.records) if self.records else None

    @property
    def priority(self) -> int:
        """Returns the entry's syslog priority. A request counts as an error from status 500 on."""
        if request := self.request:
            return ERROR if request.status >= 500 else INFO
        return priority_of(self.lines)

    @property
    def text(self) -> str:
        """Returns the entry as text: the request's summary, or its lines."""
        return str(self.request or "\n".join(line.message for line in self.lines))


class Grouping:
    """Takes lines in the order of time, and hands out entries when no more lines are expected for them."""

    def __init__(self) -> None:
        self._waiting: list[Entry] = []
        self._messages: dict[tuple[str, str, str], Entry] = {}
        self._requests: dict[str, Entry] = {}
        self._handed_out: OrderedDict[str, None] = OrderedDict()

    def add(self, line: Line, now: float = 0.0) -> None:
        """Adds a line to the entry of its request or message. It begins a new entry if none fits."""
        record = request_record(line)
        entry = self._request_entry(record, now) if record else self._message_entry(line, now)
        entry.lines.append(line)
        entry.last_arrival = now

    def take(self, now: float = math.inf) -> list[Entry]:
        """Returns the entries that are complete at this time; without a time, all entries."""
        complete = {e for e in self._waiting if now - e.last_arrival >= HOLD or now - e.first_arrival >= LONGEST_HOLD}
        return self._hand_out([entry for entry in self._waiting if entry in complete])

    def take_settled(self, read_until: float) -> list[Entry]:
        """Returns in the order of time the entries that are complete when the logs have been read up to this time."""
        self._waiting.sort(key=lambda entry: entry.lines[0].time)
        count, end = max(0, len(self._waiting) - MOST_WAITING), -math.inf
        for rank, entry in enumerate(self._waiting):
            # Entries that overlap leave together, so that their lines can be sorted too.
            if entry.time >= end:
                count = max(count, rank)
            end = max(end, min(entry.lines[-1].time, entry.time + LONGEST_HOLD))
            if end > read_until - SETTLED:
                return self._hand_out(self._waiting[:count])
        return self._hand_out(self._waiting)

    @property
    def oldest_time(self) -> float:
        """Returns the time of the first entry that is still waiting."""
        return self._waiting[0].time if self._waiting else math.inf

    def _hand_out(self, taken: list[Entry]) -> list[Entry]:
        """Stops waiting for more lines of these entries, and returns the entries."""
        complete = set(taken)
        if not complete:
            return []
        self._waiting = [entry for entry in self._waiting if entry not in complete]
        self._messages = {process: entry for process, entry in self._messages.items() if entry not in complete}
        self._handed_out.update((name, None) for name, entry in self._requests.items() if entry in complete)
        self._requests = {name: entry for name, entry in self._requests.items() if entry not in complete}
        while len(self._handed_out) > REMEMBERED_REQUESTS:
            self._handed_out.popitem(last=False)
        return taken

    def _request_entry(self, record: Record, now: float) -> Entry:
        """Adds the record to the entry of its request, which may be new, and returns that entry."""
        name = str(record.get("id", "")).strip("-")
        entry = self._requests.get(name)
        if entry is None or _is_other_request(entry.records, record):
            entry = self._new_entry([], now)
            entry.is_repeat = name in self._handed_out and "seconds" not in record
        if name:
            self._requests[name] = entry
        entry.records.append(record)
        return entry

    def _message_entry(self, line: Line, now: float) -> Entry:
        """Returns the entry that the line continues, or begins a new one."""
        process = (line.server, line.unit, line.process)
        entry = self._messages.get(process)
        if entry is None or not continues(entry.lines, line):
            heading = [entry.lines.pop()] if entry and is_heading(entry.lines, line) else []
            entry = self._messages[process] = self._new_entry(heading, now)
        return entry

    def _new_entry(self, lines: list[Line], now: float) -> Entry:
        self._waiting.append(Entry(lines, first_arrival=now))
        return self._waiting[-1]


def grouped(lines: Iterable[Line]) -> list[Entry]:
    """Returns the entries of these lines, in the order of time."""
    grouping = Grouping()
    # A log file that several processes write is only roughly in order.
    for line in sorted(lines, key=lambda line: line.time):
        grouping.add(line)
    return grouping.take()


def last_entries(entries: Sequence[Entry], lines: int | None) -> Sequence[Entry]:
    """Returns the last entries that fill so many lines of text. The first entry is not cut."""
    if lines is None:
        return entries
    start = len(entries)
    while start and lines > 0:
        start -= 1
        lines -= 1 if entries[start].records else len(entries[start].lines)
    return entries[start:]


def _is_other_request(records: Sequence[Record], record: Record) -> bool:
    """Returns whether a web server has logged another page under this ID: an app may pass it on to a private app."""
    pages = {(other.get("app"), other.get("path")) for other in records if "seconds" in other}
    return "seconds" in record and bool(pages) and (record.get("app"), record.get("path")) not in pages
