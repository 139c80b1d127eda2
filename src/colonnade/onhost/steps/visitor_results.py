"""Counts how the recent requests of visitors have ended, from a web server's access log."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any, TypedDict

from colonnade.onhost.steps.sum_paths import SERVER_ERROR, logged_requests, path_name

ANSWERED, ERROR, ABANDONED = "answered", "error", "abandoned"
# A busy site needs no more for a verdict, and `status` stays quick.
MOST_LINES = 10_000
# nginx's status for a client that has closed its connection before the answer began.
CLIENT_LEFT = 499
# Seconds. A visitor who leaves sooner has changed their mind.
PATIENCE = 4.0
OWN_AGENT = "colonnade"


class Results(TypedDict):
    seconds: int
    """How far the counts reach back."""
    counts: list[tuple[str, int, str, str, int]]
    """App, age in seconds, result, method and path of a failure, and the number of such requests."""


def read_results(reader: Sequence[str], seconds: int, health_paths: Mapping[str, str]) -> Results:
    """Counts the requests of the last seconds, by this server's clock."""
    entries = list(logged_requests([*reader, f"--since=@{time.time() - seconds}", f"--lines={MOST_LINES}"]))
    return count_results(entries, time.time(), seconds, health_paths)


def count_results(
    entries: Sequence[Mapping[str, Any]], now: float, seconds: int, health_paths: Mapping[str, str]
) -> Results:
    counts: Counter[tuple[str, int, str, str]] = Counter()
    for entry in entries:
        result = _result(entry)
        # A clock that was set back leaves lines of the future.
        if result and entry["time"] <= now and _is_visit(entry, health_paths):
            path = "" if result == ANSWERED else path_name(entry)
            counts[entry["app"], int(now - entry["time"]), result, path] += 1
    if len(entries) >= MOST_LINES:
        seconds = max(1, int(now - entries[0]["time"]) + 1)
    return {"seconds": seconds, "counts": [(*key, count) for key, count in counts.items()]}


def _result(entry: Mapping[str, Any]) -> str | None:
    """Returns None for a request that says nothing about the app, such as that for a static file."""
    if entry["status"] >= SERVER_ERROR:
        return ERROR
    if entry["status"] == CLIENT_LEFT:
        return ABANDONED if entry["seconds"] >= PATIENCE else None
    return ANSWERED if entry["app_seconds"] else None


def _is_visit(entry: Mapping[str, Any], health_paths: Mapping[str, str]) -> bool:
    """Returns False for colonnade's own requests, and for those of a monitor that asks for the health page."""
    app = entry.get("app", "")
    return app in health_paths and entry["path"] != health_paths[app] and entry.get("agent") != OWN_AGENT
