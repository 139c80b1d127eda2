"""run-job NAME CALENDAR COMMAND…: runs a scheduled job on one server only.

The timers of all app servers start this program at the same time. The first that inserts a row for this time into the
app's database runs the job. No row is inserted if a later one exists or if an earlier run is still alive. So a job runs
at most once for each scheduled time. A run that cannot renew its row is killed before the others count it as lost, so
a job never runs twice at once. `now` instead of a calendar expression starts it by hand.
"""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from datetime import UTC, datetime
from zoneinfo import ZoneInfo

from colonnade.onhost.lib.commands import shell_status
from colonnade.onhost.lib.own_files import read_sql
from colonnade.onhost.lib.polling import poll
from colonnade.onhost.lib.postgres_client import NoAnswer
from colonnade.onhost.programs.app.job_runs import IS_OFF, SILENCE, Rows, next_times, run_transaction
from colonnade.onhost.programs.app.kill_timer import KillTimer, now
from colonnade.onhost.programs.app.stopping import LOOK_EVERY, Members, own_unit, stop_unit

# Seconds. Without a primary no server can claim the run. A failover takes at most half a minute, so this is an outage.
DATABASE_TIMEOUT = 900
HEARTBEAT = 10
# A run is killed so long after the beginning of its last heartbeat that the database has confirmed.
TERM = SILENCE - HEARTBEAT
# How far back to look for the latest scheduled time. Frequent jobs need only the first.
SPANS = (90, 3600, 86400, 32 * 86400, 367 * 86400, 5 * 366 * 86400)
DAY = 86400
# Seconds by which a server's clock may be ahead of the database's clock.
LARGEST_SKEW = 300
# Exit status of a run by hand while another run is active (EX_TEMPFAIL).
ALREADY_RUNS = 75

SCHEMA = read_sql(__name__, "create-runs.sql")
# One server at a time.
LOCK = "SELECT pg_advisory_xact_lock(hashtext('colonnade.runs/' || %(job)s))"
CORRECT = read_sql(__name__, "correct-alive.sql")
AHEAD = "SELECT (%(point)s - extract(EPOCH FROM now()))::float"
CLAIM = read_sql(__name__, "claim-run.sql")
LATEST = read_sql(__name__, "latest-run.sql")
DELETE_OLD = read_sql(__name__, "delete-old-runs.sql")
ALIVE = read_sql(__name__, "renew-run.sql")
ENDED = "UPDATE colonnade.runs SET alive = now(), ended = now(), status = %(status)s WHERE token = %(token)s"


def main(job: str, schedule: str, *command: str) -> None:
    by_hand, members, timer = schedule == "now", own_unit(), KillTimer()
    scheduled = time.time() if by_hand else due_time(schedule, time.time())
    if scheduled is None:
        sys.exit(f"{job}: {schedule} has not been reached in five years")
    # See onhost/steps/schedules.py.
    if scheduled < float(os.environ.pop("COLONNADE_SCHEDULED_SINCE", "0")):
        print(f"{job}: not run, because its latest time was before it got this schedule")
        return
    if not by_hand and is_off(job):
        print(f"{job}: not run, because the database is a copy: colonnade db start-jobs")
        return
    ahead = seconds_ahead(job, scheduled)
    if ahead > LARGEST_SKEW:
        print(f"{job}: not run, because this server's clock is {ahead:.0f} s ahead of the database's: correct it")
        sys.exit(1 if by_hand else 0)
    token = os.urandom(16).hex()
    if (began := claim_run(job, scheduled, token)) is None:
        sys.exit(ALREADY_RUNS if by_hand else 0)
    timer.set(began + TERM)
    ended = threading.Event()
    threading.Thread(target=send_heartbeats, args=(job, token, timer, ended), daemon=True).start()
    status = run(command, members)
    ended.set()
    timer.set(0)
    retry_transaction(DATABASE_TIMEOUT, ENDED, token=token, status=status)
    sys.exit(shell_status(status))


def latest_time(schedule: str, now: float, next_times: Callable[[str, float], list[int]] = next_times) -> int | None:
    """Returns the latest scheduled time up to `now`, or None if there was none in five years."""
    for span in SPANS:
        past = [second for second in next_times(schedule, now - span) if second <= now]
        while past:
            later = [second for second in next_times(schedule, past[-1]) if past[-1] < second <= now]
            if not later:
                return past[-1]
            past = later
    return None


def due_time(schedule: str, now: float) -> int | None:
    """Returns the latest scheduled time. A local time that the clocks have skipped counts as the end of that hour."""
    latest = latest_time(schedule, now)
    times, _, name = schedule.rpartition(" ")
    if latest is None or not (name[0].isalpha() and "/" in name):
        return latest
    zone = ZoneInfo(name)

    def on_the_clock(second: float) -> float:
        return datetime.fromtimestamp(second, zone).replace(tzinfo=UTC).timestamp()

    if on_the_clock(now) - now < on_the_clock(latest) - latest + 1:
        return latest
    # In UTC, every time on the clock exists.
    local = latest_time(f"{times} UTC", on_the_clock(now)) or 0
    if local <= on_the_clock(latest):
        return latest
    return next(second for second in range(local // 60 * 60 - DAY, local + DAY, 60) if on_the_clock(second) >= local)


def is_off(job: str) -> bool:
    return bool(require_rows(job, IS_OFF)[0][0])


def seconds_ahead(job: str, scheduled: float) -> float:
    """Returns how far a time lies in the future by the database's clock."""
    return float(require_rows(job, AHEAD, point=scheduled)[0][0])


def require_rows(job: str, /, *statements: str, **values: object) -> Rows:
    """Runs the statements with retries and returns the rows. Exits if the database does not answer in time."""
    rows = retry_transaction(DATABASE_TIMEOUT, *statements, **values)
    if rows is None:
        sys.exit(f"{job}: no database for {DATABASE_TIMEOUT} s: not run, because another server may run it")
    return rows


def claim_run(job: str, scheduled: float, token: str) -> float | None:
    """Returns the moment from which the run's term counts. If another server has the run, prints that and returns None.

    The token finds the row again if the connection was lost before the answer to the commit.
    """
    server = os.environ.get("COLONNADE_SERVER") or socket.gethostname()
    values = {"job": job, "point": scheduled, "server": server, "token": token, "silence": SILENCE}
    while True:
        began, rows = now(), require_rows(job, LOCK, SCHEMA, CORRECT, CLAIM, ALIVE, DELETE_OLD, LATEST, **values)
        owner, runner, is_active, when = rows[0]
        if owner != token:
            print(f"{job}: {runner} {'runs' if is_active else 'ran'} it, for {when} UTC")
            return None
        # After a long wait for the database, too little of the term would be left.
        if now() - began < TERM / 2:
            return began


def run(command: tuple[str, ...], members: Members) -> int:
    """Runs the command until all its processes have ended, and returns its exit status. SIGTERM asks it to stop."""
    signals: list[int] = []
    signal.signal(signal.SIGTERM, lambda number, frame: signals.append(number))
    process = subprocess.Popen(command)
    signal.signal(signal.SIGINT, lambda number, frame: process.send_signal(number))
    while process.poll() is None and not signals:
        time.sleep(LOOK_EVERY)
    is_cut_off = process.returncode is None
    stop_unit(process.pid, members)
    status = process.wait()
    # A program that stops gracefully exits with 0, although it has not done all its work.
    return -signal.SIGTERM.value if is_cut_off and status == 0 else status


def send_heartbeats(job: str, token: str, timer: KillTimer, ended: threading.Event) -> None:
    """Renews the run's row, and its term with each answer. Without its row, nothing keeps another run from starting."""
    while not ended.wait(HEARTBEAT):
        began, rows = now(), retry_transaction(0, ALIVE, token=token, silence=SILENCE)
        if ended.is_set():
            return
        if rows is None:
            print(f"{job}: a run without its database for {TERM} s is killed, so that no two overlap", flush=True)
        elif not rows:
            print(f"{job}: killed, because the database no longer has this run as the latest", flush=True)
        if (end := end_of_term(rows, began)) is not None:
            timer.set(end)


def end_of_term(rows: Rows | None, began: float) -> float | None:
    """Returns when a run is killed, after a heartbeat with this answer. Without an answer the former moment stays."""
    if rows is None:
        return None
    return began + TERM if rows else began


def retry_transaction(timeout: float, *statements: str, **values: object) -> Rows | None:
    """Repeats a transaction until the database answers. None if it does not within the timeout."""
    for _ in poll(timeout, 2):
        try:
            return run_transaction(*statements, **values)
        except NoAnswer as error:
            reason = str(error)
    print(reason, file=sys.stderr)
    return None
