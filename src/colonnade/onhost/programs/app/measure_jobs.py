"""measure-jobs APP: writes for node-exporter when each job of the app last succeeded and failed, and when it is due.

It reads the runs of all servers from the database. While the database does not answer the old numbers stay, so a job
that cannot run becomes overdue.
"""

from __future__ import annotations

import re
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from colonnade.onhost.lib.metrics import Sample, path_of, write_metrics
from colonnade.onhost.lib.own_files import read_sql
from colonnade.onhost.lib.postgres_client import NoAnswer
from colonnade.onhost.lib.unit_names import AppUnit, parse_unit
from colonnade.onhost.programs.app.job_runs import IS_OFF, SILENCE, next_times, run_transaction

UNITS, APPS = Path("/etc/systemd/system"), Path("/srv/colonnade")
HAS_RUNS = "SELECT to_regclass('colonnade.runs') IS NOT NULL"
LAST_RUNS = read_sql(__name__, "last-runs.sql")


def main(app: str) -> None:
    try:
        is_off = (APPS / app / "paused").exists() or run_transaction(IS_OFF)[0][0]
        rows = run_transaction(LAST_RUNS, silence=SILENCE) if run_transaction(HAS_RUNS)[0][0] else []
    except NoAnswer as error:
        print(error, file=sys.stderr)
        return
    runs = {job: [float(moment or 0) for moment in moments] for job, *moments in rows}
    write_metrics(path_of(f"jobs-{app}"), samples(app, runs, is_off), {})


def samples(app: str, runs: dict[str, list[float]], is_off: bool) -> Iterator[Sample]:
    """Yields the times of each job that has a timer. A job is due at its first time after its last run or change."""
    for timer in sorted(UNITS.glob(AppUnit(app, "*").timer)):
        text = timer.read_text()
        if f"for a generation of {app}:" not in text:
            continue
        last_seen, succeeded, failed = runs.get(parse_unit(timer.name).name, (0, 0, 0))
        moments = {"success": succeeded, "failure": failed}
        schedule = re.findall("(?m)^OnCalendar=(.*)", text)[0]
        written = timer.stat().st_mtime
        # A timer that was written while the clock was ahead would hide all missed runs until then.
        since = max(last_seen, written) if written <= time.time() else last_seen or time.time()
        if not is_off and (times := next_times(schedule, since)):
            moments["due"] = times[0]
        for kind, moment in moments.items():
            yield Sample(f"colonnade_job_{kind}_timestamp_seconds", round(moment, 3), {"app": app, "name": timer.stem})
