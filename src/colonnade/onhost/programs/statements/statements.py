"""statements FOLDER [SINCE [DATABASE]]: what the apps' queries have cost since a moment, in Unix time, as JSON.

pg_stat_statements has only sums. Without SINCE this program runs on, and saves them in FOLDER each minute.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Any

from colonnade.onhost.lib.commands import output
from colonnade.onhost.lib.files import write_atomically
from colonnade.onhost.lib.own_files import read_sql
from colonnade.onhost.lib.postgres import psql

INTERVAL, HOUR, WEEK = 60, 3600, 7 * 86400
MOST = 100
# An entry that was reset or evicted begins anew, with another stats_since.
COUNTERS = read_sql(__name__, "counters.sql")

# For each query: its calls, milliseconds, database and text.
Counters = dict[str, list[Any]]


def main(folder: str, since: str = "", database: str = "") -> None:
    if since:
        return report(folder, since, database)
    # A timer would set up the sandbox and start Python each time, for ten times the cost of the query.
    while True:
        # psql fails while PostgreSQL does not run.
        with suppress(SystemExit):
            save(folder)
        time.sleep(INTERVAL)


def saved_files(folder: str) -> dict[int, Path]:
    return {int(file.stem): file for file in Path(folder).glob("*.json")}


def save(folder: str) -> None:
    """Saves the present counters of all queries to a file, and deletes obsolete files."""
    saved, now, counters = saved_files(folder), int(time.time()), read_counters(with_texts=False)
    sums = json.dumps({key: values[:2] for key, values in counters.items()})
    write_atomically(f"{folder}/{now}.json", sums, durable=False)
    for moment in obsolete(saved, now):
        saved[moment].unlink()


def report(folder: str, since: str, database: str = "") -> None:
    """Prints the costliest queries since the last saved counters before `since`, or since the oldest ones."""
    saved, counters = saved_files(folder), read_counters(with_texts=True)
    counters = {key: values for key, values in counters.items() if database in ("", values[2])}
    start = max((moment for moment in saved if moment <= float(since)), default=min(saved, default=None))
    # A power cut can leave a file empty.
    before = json.loads(saved[start].read_text() or "{}") if start else {}
    print(json.dumps({"since": start, "queries": costliest(before, counters)}))


def read_counters(*, with_texts: bool) -> Counters:
    command = psql("-v", "ON_ERROR_STOP=1", "-v", f"with_texts={with_texts}")
    return dict(json.loads(output(*command, input=COUNTERS)))


def obsolete(moments: Iterable[int], now: int) -> list[int]:
    """Returns the moments to delete. All of the last two hours stay, and the first of each hour for a week."""
    newest_first = sorted(moments, reverse=True)
    first_of_hour = {moment // HOUR: moment for moment in newest_first if now - moment <= WEEK}
    return [
        moment for moment in newest_first if now - moment > 2 * HOUR and first_of_hour.get(moment // HOUR) != moment
    ]


def costliest(before: Counters, now: Counters) -> list[list[Any]]:
    """Returns [milliseconds, calls, database, text] of the queries that took longest between the two readings."""
    queries = []
    for key, (calls, milliseconds, database, text) in now.items():
        earlier_calls, earlier_milliseconds = before.get(key, (0, 0))
        if calls > earlier_calls:
            queries.append([milliseconds - earlier_milliseconds, calls - earlier_calls, database, text or ""])
    return sorted(queries, reverse=True)[:MOST]
