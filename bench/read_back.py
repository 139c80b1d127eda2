"""Runs on an app server: commits a row, and reads it back from the replicas at once. Prints medians as JSON."""

from __future__ import annotations

import json
import sys
from statistics import median
from time import perf_counter, sleep
from typing import Any

import psycopg2

ROWS = 1500
# Longer than a commit and a consistent read together.
PERIOD = 0.012


def main() -> None:
    writer, reader = (psycopg2.connect(url) for url in json.load(sys.stdin))
    writer.autocommit = reader.autocommit = True
    writes, reads = writer.cursor(), reader.cursor()
    writes.execute("DROP TABLE IF EXISTS colonnade_bench; CREATE TABLE colonnade_bench (id int PRIMARY KEY)")
    try:
        at_once = read_back(writes, reads, range(ROWS), 0)
        paced = read_back(writes, reads, range(ROWS, 2 * ROWS), PERIOD)
    finally:
        writes.execute("DROP TABLE colonnade_bench")
    print(json.dumps({"at_once": at_once, "paced": paced}))


def read_back(writes: Any, reads: Any, rows: range, period: float) -> dict[str, float]:
    """Returns median milliseconds and counts. A commit begins `period` seconds after the one before, or later."""
    commits, queries, stale, by_replicas = [], [], 0, 0
    for row in rows:
        began = perf_counter()
        writes.execute("INSERT INTO colonnade_bench VALUES (%s)", (row,))
        written = perf_counter()
        try:
            reads.execute("SELECT count(*), pg_is_in_recovery() FROM colonnade_bench WHERE id = %s", (row,))
            found, is_replica = reads.fetchone()
        except psycopg2.errors.UndefinedTable:
            found, is_replica = 0, True
        queries.append(perf_counter() - written)
        commits.append(written - began)
        stale, by_replicas = stale + (not found), by_replicas + is_replica
        if (rest := began + period - perf_counter()) > 0:
            sleep(rest)
    times = {"commit": median(commits) * 1000, "read": median(queries) * 1000}
    return {**times, "rows": len(rows), "stale": stale, "by_replicas": by_replicas}


if __name__ == "__main__":
    main()
