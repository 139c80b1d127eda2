"""What run-job and measure-jobs share: the times of a schedule, and the database that records the runs."""

from __future__ import annotations

import calendar
import os
import re
import sys
import time
from contextlib import closing
from typing import Any

from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.postgres_client import Client

# A run without a heartbeat for so long has lost its server. The next one may start.
SILENCE = 120
# `colonnade db copy` makes this table, and `colonnade db start-jobs` drops it.
IS_OFF = "SELECT to_regclass('colonnade.jobs_off') IS NOT NULL"

Rows = list[tuple[Any, ...]]


def next_times(schedule: str, after: float) -> list[int]:
    """Returns the next two hundred times of a calendar expression, in seconds since 1970."""
    command = ["systemd-analyze", "calendar", "--iterations=200", f"--base-time=@{int(after)}", schedule]
    environment = {"TZ": "UTC", "LC_ALL": "C", "PATH": os.defpath}
    done = run(command, env=environment)
    if done.returncode:
        print(done.stdout, end="", file=sys.stderr)
        sys.exit(65)
    times = re.findall(r"(?:Next elapse|Iter\S+ #\d+): \w+ (\S+ [\d:]+)(?:\.\d+)? UTC", done.stdout)
    return [calendar.timegm(time.strptime(text, "%Y-%m-%d %H:%M:%S")) for text in times]


def run_transaction(*statements: str, **values: object) -> Rows:
    """Runs the statements in one transaction, and returns the rows of the last statement that has any."""
    with closing(Client(os.environ["COLONNADE_RUNS_URL"], connect_timeout=60)) as client:
        rows: Rows = []
        for statement in ("BEGIN", *statements, "COMMIT"):
            cursor = client.execute(statement, values)
            rows = cursor.fetchall() if cursor.description else rows
        return rows
