"""Records since when each job has had its schedule on one server.

systemd counts the latest time of a changed schedule as missed, and starts the job at once. run-job reads this record,
and skips a time from before the change. A schedule without a record is older than the records.
"""

from __future__ import annotations

import os
import re
import time

from colonnade.onhost.lib.files import write_atomically
from colonnade.onhost.lib.unit_names import AppUnit
from colonnade.onhost.steps import app_units
from colonnade.onhost.steps.app_settings import template_of
from colonnade.onhost.steps.release_state import root_of, text

# A timer's first such line is the job's `at`.
CALENDAR = re.compile(r"^OnCalendar=.*", re.MULTILINE)


def schedule_path(app: str, job: str) -> str:
    """Returns the path of a job's record. The job's unit reads it as a file of variables."""
    return f"{root_of(app)}/schedules/{job}"


def record_schedule(app: str, job: str, settings: str) -> None:
    """Records the present moment if these settings give the job a new schedule. Call it before the timer is written."""
    timer = AppUnit(app, job).timer
    live, wanted = text(f"{app_units.UNITS}/{timer}"), template_of(app, settings, timer)
    if CALENDAR.findall(live)[:1] != CALENDAR.findall(wanted)[:1]:
        os.makedirs(os.path.dirname(schedule_path(app, job)), mode=0o700, exist_ok=True)
        write_atomically(schedule_path(app, job), f"COLONNADE_SCHEDULED_SINCE={time.time():.3f}\n", 0o600)
