"""Reads how the requests of visitors have ended, from a web server's access log.

`status` gets the results by age. The commands that change an app get the same results by worker and page.
"""

from __future__ import annotations

import json
import subprocess
import time
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, TypedDict

from colonnade.onhost.lib.answers import Document, Failed
from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.steps.sum_paths import LONGEST, OTHERS, SERVER_ERROR, WEBSOCKET, parse_lines, path_name

READER = ("/etc/colonnade/nginx/read-access-log", "/var/log/colonnade-nginx/access.log")
ANSWERED, ERROR, ABANDONED = "answered", "error", "abandoned"
# On a busy site the last lines are enough, and scanners ask for any number of paths.
MOST_LINES, MOST_PAGES = 10_000, 500
# nginx's status for a client that has closed its connection before the answer began.
CLIENT_LEFT = 499
# Seconds. A visitor who leaves sooner has changed their mind.
PATIENCE = 4.0
# Seconds that `count_answers` reaches back at most.
LOOK_BACK = 60
# Seconds until nginx has written a line from its buffer.
FLUSH = 0.3
OWN_AGENT = "colonnade"
# What the local proxy logs in place of a worker for a request that `limit_requests` has refused.
REFUSED_BY_PROXY = "busy"

Row = tuple[str, str, int, int]
"""A worker, a method with a path, the number of requests, and how many of them failed."""


class Visit(NamedTuple):
    """A visitor's request that says something about an app."""

    time: float
    app: str
    page: str
    result: str
    worker: str
    """Empty if no worker had the request in the end."""
    refusal: str
    """Why `limit_requests` has refused the request. Empty for all other requests."""


class Results(TypedDict):
    seconds: int
    """How far the counts reach back."""
    counts: list[tuple[str, int, str, str, int]]
    """App, age in seconds, result, method and path of a failure, and the number of such requests."""
    refusals: list[tuple[str, int, str, int]]
    """App, age in seconds, reason, and the number of such requests. They are among the errors of `counts`."""


class Answers(TypedDict):
    rows: list[Row]
    until: float
    """The caller's next `since`, by this server's clock."""


def read_results(seconds: int, health_paths: Mapping[str, str]) -> Results:
    """Counts the requests of the last seconds for these apps, by this server's clock."""
    search = [f'--grep="app":"{app}"' for app in health_paths if len(health_paths) == 1]
    entries = _read_log(time.time() - seconds, *search)
    return count_results(entries, time.time(), seconds, health_paths)


def count_answers(app: str, since: float, health_path: str = "") -> Answers:
    """Counts an app's requests that have ended since this time. With 0, counts the last `LOOK_BACK` seconds."""
    if since:
        time.sleep(FLUSH)
    until = time.time() - FLUSH
    entries = _read_log(max(since, until - LOOK_BACK), f'--grep="app":"{app}"')
    return {"rows": count_by_worker(_visits(entries, until, {app: health_path})), "until": until}


def count_results(entries: Sequence[Document], now: float, seconds: int, health_paths: Mapping[str, str]) -> Results:
    """Counts lines of the access log by app, age and result."""
    counts: Counter[tuple[str, int, str, str]] = Counter()
    refusals: Counter[tuple[str, int, str]] = Counter()
    for visit in _visits(entries, now, health_paths):
        age = int(now - visit.time)
        page = "" if visit.result == ANSWERED else visit.page
        counts[visit.app, age, visit.result, page] += 1
        if visit.refusal:
            refusals[visit.app, age, visit.refusal] += 1
    if len(entries) >= MOST_LINES:
        seconds = max(1, int(now - entries[0]["time"]) + 1)
    return {
        "seconds": seconds,
        "counts": [(*key, count) for key, count in counts.items()],
        "refusals": [(*key, count) for key, count in refusals.items()],
    }


def count_by_worker(visits: Iterable[Visit]) -> list[Row]:
    """Counts the requests and the failures of each worker and page."""
    requests: Counter[tuple[str, str]] = Counter()
    failures: Counter[tuple[str, str]] = Counter()
    pages: set[str] = set()
    for visit in visits:
        has_room = visit.page in pages or len(pages) < MOST_PAGES
        page = visit.page if has_room and visit.page.isprintable() else OTHERS
        pages.add(page)
        requests[visit.worker, page] += 1
        failures[visit.worker, page] += visit.result != ANSWERED
    return [(*key, count, failures[key]) for key, count in requests.items()]


def _read_log(since: float, *options: str) -> list[Document]:
    command = [*READER, f"--since=@{since}", f"--lines={MOST_LINES}", *options]
    try:
        lines = output_of(*command, timeout=None).splitlines()
    except (OSError, subprocess.SubprocessError) as error:
        raise Failed("the access log cannot be read", str(error)) from error
    return list(parse_lines(json.loads(line)["MESSAGE"] for line in lines))


def _visits(entries: Iterable[Document], until: float, health_paths: Mapping[str, str]) -> Iterator[Visit]:
    """Yields the requests that have ended before `until`. A clock that was set back leaves lines of the future."""
    for entry in entries:
        result = _result(entry)
        if result and entry["time"] < until and _is_from_visitor(entry, health_paths):
            yield Visit(entry["time"], entry["app"], path_name(entry), result, _worker(entry), _refusal(entry))


def _result(entry: Document) -> str | None:
    """Returns None for a request that says nothing about the app now: a static file, or the end of a WebSocket."""
    if entry["status"] >= SERVER_ERROR:
        return ERROR
    if entry["status"] == CLIENT_LEFT:
        return ABANDONED if entry["seconds"] >= PATIENCE else None
    return ANSWERED if entry["app_seconds"] and entry["status"] != WEBSOCKET else None


def _is_from_visitor(entry: Document, health_paths: Mapping[str, str]) -> bool:
    """Returns False for colonnade's own requests, and for those of a monitor that asks for the health page."""
    app = entry.get("app", "")
    return app in health_paths and entry["path"] != health_paths[app] and entry.get("agent") != OWN_AGENT


def _refusal(entry: Document) -> str:
    """Returns the reason that the local proxy has logged for a refusal."""
    if entry.get("worker", "").partition(" ")[0] != REFUSED_BY_PROXY:
        return ""
    reason: str = entry.get("refusal", "")
    return reason[: 2 * LONGEST]


def _worker(entry: Document) -> str:
    name: str = entry.get("worker", "").partition(" ")[0]
    return "" if name in ("<NOSRV>", REFUSED_BY_PROXY) else name.removesuffix(".http")
