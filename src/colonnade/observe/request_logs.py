"""One request in the logs of all servers: its hops, the messages with its ID, and the traceback of its failure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from fnmatch import fnmatch
from typing import NamedTuple

from colonnade.model.site import Role, Site
from colonnade.observe import developer_logs
from colonnade.observe.logs import journal_reader
from colonnade.observe.trace import Hop, hops, records
from colonnade.observe.trace import parsed as documents
from colonnade.onhost.lib.journal import FIELDS
from colonnade.onhost.lib.log_entries import Entry, grouped
from colonnade.onhost.lib.log_lines import WARNING, Line, parsed
from colonnade.onhost.lib.log_requests import Record, Request, merged_request, worker_of
from colonnade.onhost.lib.unit_names import AppUnit
from colonnade.remote.clock import Moment, server_time
from colonnade.remote.connection import KeyRemote, Remote
from colonnade.remote.fleet import Fleet

# Seconds that are read before and after a line, for the rest of its message.
AROUND = 3.0
# Seconds by which a worker's line may lie outside its request: some servers answer first, and clocks differ.
TOLERANCE = 1.0
REQUEST_ID = re.compile(r"\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b")


class Period(NamedTuple):
    """A part of one unit's journal."""

    server: str
    unit: str
    start: float
    end: float


@dataclass(frozen=True)
class RequestLogs:
    request: Request | None
    hops: tuple[Hop, ...]
    entries: tuple[Entry, ...]
    """The messages that contain the ID, and `by_time`, in the order of time."""
    by_time: tuple[Entry, ...]
    """The errors without the ID that the request's worker logged while it served the request."""


async def request_logs(site: Site, fleet: Fleet, request_id: str, since: Moment, app: str = "") -> RequestLogs:
    """Returns what all servers have logged about a request. A developer names the `app` to which the fleet leads."""

    async def search_journal(remote: Remote) -> list[Line]:
        begin = await server_time(remote, since)
        command = developer_logs.request_search(app, request_id, begin) if app else search(request_id, begin)
        return [line for line in await _read(remote, command) if not _is_hop(line.message)]

    hop_records = [record for record in await records(site, fleet, request_id, since) if hops([record])]
    answers, _ = await fleet.run_on(search_journal)
    marked = [line for lines in answers.values() for line in lines]
    request = merged_request(hop_records) if hop_records else None
    failures = list(failed_attempts(hop_records, [server.name for server in site.with_role(Role.APP)]))
    around = await _read_periods(fleet, [*failures, *_periods_of(marked)])
    entries = grouped({(line.server, line.cursor): line for line in (*around, *marked)}.values())
    with_id = [entry for entry in entries if not entry.records and request_id in entry.text]
    has_own_error = any(entry.priority <= WARNING and len(entry.lines) > 1 for entry in with_id)
    others = [] if has_own_error else [entry for entry in entries if entry not in with_id]
    by_time = [entry for period in failures for entry in errors_during(period, others, request.path if request else "")]
    shown = tuple(entry for entry in entries if entry in with_id or entry in by_time)
    return RequestLogs(request, hops(hop_records), shown, tuple(by_time))


def failed_attempts(hop_records: Sequence[Record], app_servers: Sequence[str]) -> Iterator[Period]:
    """Yields each worker that failed the request, with the time that the web server waited for it."""
    for web in (record for record in hop_records if "seconds" in record):
        failed = [record for record in hop_records if record["at"] == web["at"] and not 0 < record["status"] < 500]
        workers = [worker.removesuffix(".http") for worker in map(worker_of, failed) if worker]
        if failed and not workers:
            # The worker has ended without an answer, and so without its name.
            workers = [f"{server}-*" for server in app_servers]
        for server, _, instance in (worker.rpartition("-") for worker in dict.fromkeys(workers)):
            unit = AppUnit(web.get("app") or "*", instance=instance).stem
            yield Period(server, unit, web["time"] - web["seconds"], web["time"])


def errors_during(period: Period, entries: Iterable[Entry], path: str) -> list[Entry]:
    """Returns the errors of a worker that fit a request best. A worker serves several requests at once."""

    def distance(entry: Entry) -> float:
        return max(period.start - entry.time, entry.time - period.end, 0.0)

    of_worker = (e for e in entries if e.lines[0].server == period.server and fnmatch(e.lines[0].unit, period.unit))
    errors = [entry for entry in of_worker if entry.priority <= WARNING and distance(entry) <= TOLERANCE]
    # Django and Flask name the path above the traceback. An app that logs request IDs has named another request.
    names_path = re.compile(rf"(?<!\S){re.escape(path)}(?![^\s?\"])")
    with_path = [entry for entry in errors if path and names_path.search(entry.lines[0].message)]
    errors = with_path or [entry for entry in errors if not REQUEST_ID.search(entry.lines[0].message)]
    nearest = min(map(distance, errors), default=0.0)
    return [entry for entry in errors if distance(entry) == nearest]


def search(request: str, since: float) -> str:
    """Returns the command that prints every entry with the ID, whichever unit wrote it."""
    options = f"--quiet --no-pager -o json --all --namespace='*' --output-fields={FIELDS}"
    return f"journalctl {options} --since=@{since:.6f} -g {request}"


def _periods_of(lines: Sequence[Line]) -> Iterator[Period]:
    """Yields, for each server and unit, the period from its first to its last line."""
    for server, unit in dict.fromkeys((line.server, line.unit) for line in lines if line.unit):
        times = [line.time for line in lines if (line.server, line.unit) == (server, unit)]
        yield Period(server, unit, min(times), max(times))


async def _read_periods(fleet: Fleet, periods: Sequence[Period]) -> list[Line]:
    async def read(remote: Remote) -> list[Line]:
        lines, reader = [], developer_logs.unit_reader if isinstance(remote, KeyRemote) else journal_reader
        for period in (period for period in periods if period.server == remote.server.name):
            times = f"--since=@{period.start - AROUND:.6f} --until=@{period.end + AROUND:.6f}"
            lines += await _read(remote, f"{reader([period.unit])} {times}")
        return lines

    answers, _ = await fleet.run_on(read, [name for name in fleet.remotes if any(p.server == name for p in periods)])
    return [line for lines in answers.values() for line in lines]


async def _read(remote: Remote, command: str) -> list[Line]:
    """Runs a log command on the server, and returns its parsed lines."""
    _, output, _ = await remote.run(command)
    return [line for raw in output.splitlines() if (line := parsed(remote.server.name, raw))]


def _is_hop(message: str) -> bool:
    """Returns whether the hops already show this line."""
    return bool(hops([{**document, "at": ""} for document in documents(message)]))
