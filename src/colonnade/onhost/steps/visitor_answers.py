"""Counts what an app's workers have answered to visitors, from a web server's access log."""

from __future__ import annotations

import json
import subprocess
import time
from collections import Counter
from collections.abc import Iterable
from typing import TypedDict

from colonnade.onhost.lib.answers import Document, Failed
from colonnade.onhost.steps.sum_paths import IDENTIFIER, LONGEST, OTHERS, SERVER_ERROR, WEBSOCKET

READER = ("/etc/colonnade/nginx/read-access-log", "/var/log/colonnade-nginx/access.log")
LOOK_BACK = 60
# Seconds until nginx has written a line from its buffer.
FLUSH = 0.3
# On a busy site the last lines are enough, and scanners ask for any number of paths.
MOST_LINES, MOST_PAGES = 10_000, 500
VISITOR_LEFT = 499

Row = tuple[str, str, int, int]
"""A worker, a method with a path, the number of requests, and how many of them failed."""


class Answers(TypedDict):
    rows: list[Row]
    until: float
    """The caller's next `since`, by this server's clock."""


def count_answers(app: str, since: float) -> Answers:
    """Counts the requests that have ended since this time, and at most `LOOK_BACK` seconds ago."""
    until = time.time()
    time.sleep(FLUSH)
    options = (f"--since=@{max(since, until - LOOK_BACK)}", f"--lines={MOST_LINES}", f'--grep="app":"{app}"')
    done = subprocess.run([*READER, *options], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    if done.returncode:
        raise Failed("the access log cannot be read", done.stderr)
    entries = (json.loads(json.loads(line)["MESSAGE"], strict=False) for line in done.stdout.splitlines())
    return {"rows": count_entries(entry for entry in entries if entry["time"] < until), "until": until}


def count_entries(entries: Iterable[Document]) -> list[Row]:
    """Counts lines of the access log by worker and page. The worker is empty if none had the request in the end."""
    requests: Counter[tuple[str, str]] = Counter()
    failures: Counter[tuple[str, str]] = Counter()
    pages: set[str] = set()
    for entry in entries:
        has_failed = entry["status"] >= SERVER_ERROR or entry["status"] == VISITOR_LEFT
        worker = entry["worker"].partition(" ")[0].removeprefix("<NOSRV>").removesuffix(".http")
        # A WebSocket is logged when it ends, and no worker answers for a static file.
        if entry["status"] == WEBSOCKET or not (worker or has_failed):
            continue
        page = f"{entry['method']} {IDENTIFIER.sub(':id', entry['path'])}"[:LONGEST]
        if not page.isprintable() or (page not in pages and len(pages) >= MOST_PAGES):
            page = OTHERS
        pages.add(page)
        requests[worker, page] += 1
        failures[worker, page] += has_failed
    return [(*key, count, failures[key]) for key, count in requests.items()]
