"""Sums up a web server's access log by method and path, by client and by user agent."""

from __future__ import annotations

import json
import os
import re
import subprocess
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

# A number, a UUID or a digest.
IDENTIFIER = re.compile(r"(?<=/)(\d+|[0-9a-fA-F-]{16,})(?=/|$)")
# Scanners ask for any number of paths.
MOST_PATHS, OTHERS = 5000, "(others)"
LONGEST = 200
WEBSOCKET, SERVER_ERROR = 101, 500

Sums = dict[str, list[float]]
"""For each name its requests, its server errors, their seconds, and the seconds of the slowest."""


def sum_access_log(reader: Sequence[str], since: float, *, by_app: bool = False) -> dict[str, Sums]:
    """Sums up the lines that the command `reader` prints from this time on."""
    os.nice(10)
    return sum_up(logged_requests([*reader, f"--since=@{since}"]), by_app=by_app)


def logged_requests(reader: Sequence[str]) -> Iterator[dict[str, Any]]:
    """Yields the fields of each request that the command `reader` prints."""
    with subprocess.Popen(reader, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL) as process:
        yield from parse_lines(json.loads(line)["MESSAGE"] for line in process.stdout or ())


def parse_lines(lines: Iterable[str]) -> Iterator[dict[str, Any]]:
    """Yields each line parsed as JSON, and skips lines that are not JSON."""
    for line in lines:
        try:
            yield json.loads(line, strict=False)
        except ValueError:
            continue


def path_name(entry: Mapping[str, Any]) -> str:
    """Returns a request's method and path, as in `GET /orders/:id`."""
    return f"{entry['method']} {IDENTIFIER.sub(':id', entry['path'])}"[:LONGEST]


def sum_up(entries: Iterable[Mapping[str, Any]], *, by_app: bool = False) -> dict[str, Sums]:
    """Returns the sums of `paths`, `clients` and `agents`. With `by_app`, a path is like `GET /orders (shop)`."""
    tables: dict[str, Sums] = {"paths": {}, "clients": {}, "agents": {}}
    for entry in entries:
        if entry["status"] == WEBSOCKET:
            continue
        app = f" ({entry['app']})" if by_app and entry["app"] else ""
        _add(tables["paths"], path_name(entry) + app, entry)
        _add(tables["clients"], entry["client"], entry)
        if "agent" in entry:
            _add(tables["agents"], entry["agent"][:LONGEST] or "(none)", entry)
    return tables


def _add(table: Sums, name: str, entry: Mapping[str, Any]) -> None:
    """Adds a request to the sums of `name`: requests, errors, seconds and slowest. A full table counts it as OTHERS."""
    sums = table.setdefault(name if name in table or len(table) < MOST_PATHS else OTHERS, [0, 0, 0.0, 0.0])
    sums[0] += 1
    sums[1] += entry["status"] >= SERVER_ERROR
    sums[2] += entry["seconds"]
    sums[3] = max(sums[3], entry["seconds"])
