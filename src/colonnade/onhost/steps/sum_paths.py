"""Sums up a web server's access log by method and path."""

from __future__ import annotations

import json
import os
import re
import subprocess
from collections.abc import Iterable, Sequence

# A number, a UUID or a digest.
IDENTIFIER = re.compile(r"(?<=/)(\d+|[0-9a-fA-F-]{16,})(?=/|$)")
# Scanners ask for any number of paths.
MOST_PATHS, OTHERS = 5000, "(others)"
LONGEST = 200
WEBSOCKET, SERVER_ERROR = 101, 500


def sum_access_log(reader: Sequence[str]) -> dict[str, list[float]]:
    """Sums up the lines that the command `reader` prints."""
    os.nice(10)
    with subprocess.Popen(reader, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL) as process:
        return sum_up(json.loads(line)["MESSAGE"] for line in process.stdout or ())


def sum_up(lines: Iterable[str]) -> dict[str, list[float]]:
    """Returns for each path its requests, its server errors, their seconds, and the seconds of the slowest."""
    paths: dict[str, list[float]] = {}
    for line in lines:
        try:
            entry = json.loads(line, strict=False)
        except ValueError:
            continue
        if entry["status"] == WEBSOCKET:
            continue
        path = f"{entry['method']} {IDENTIFIER.sub(':id', entry['path'])}"[:LONGEST]
        sums = paths.setdefault(path if path in paths or len(paths) < MOST_PATHS else OTHERS, [0, 0, 0.0, 0.0])
        sums[0] += 1
        sums[1] += entry["status"] >= SERVER_ERROR
        sums[2] += entry["seconds"]
        sums[3] = max(sums[3], entry["seconds"])
    return paths
