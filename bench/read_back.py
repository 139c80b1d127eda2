"""Runs on an app server: commits a row, and reads it back from the replicas at once. Prints medians as JSON."""

from __future__ import annotations

import json
import sys
from statistics import median
from time import perf_counter

import psycopg2

ROWS = 1500


def main() -> None:
    writer, reader = (psycopg2.connect(url) for url in json.load(sys.stdin))
    writer.autocommit = reader.autocommit = True
    writes, reads = writer.cursor(), reader.cursor()
    writes.execute("DROP TABLE IF EXISTS colonnade_bench; CREATE TABLE colonnade_bench (id int PRIMARY KEY)")
    commits, queries, stale, by_replicas = [], [], 0, 0
    try:
        for row in range(ROWS):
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
    finally:
        writes.execute("DROP TABLE colonnade_bench")
    times = {"commit": median(commits) * 1000, "read": median(queries) * 1000}
    print(json.dumps({**times, "rows": ROWS, "stale": stale, "by_replicas": by_replicas}))


if __name__ == "__main__":
    main()
