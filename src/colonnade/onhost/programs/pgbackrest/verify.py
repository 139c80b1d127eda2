"""Restores the newest good backup beside the running database, and checks every page and index.

`verify` does so only on a replica, because the primary has enough to do. `verify now` does so on any member.
`verify tentatively` reports a success to the monitors, and leaves the report of a failure to a second try.
"""

from __future__ import annotations

import os
import time

from colonnade.onhost.lib.commands import call
from colonnade.onhost.lib.metrics import Sample, write_metrics
from colonnade.onhost.lib.own_files import read_sql
from colonnade.onhost.lib.postgres import psql
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.programs.pgbackrest.commands import INTERRUPTED, call_with_progress, log
from colonnade.onhost.programs.pgbackrest.replay import begin_program
from colonnade.onhost.programs.pgbackrest.sandbox import Copy

VERIFY_UPLOADS = read_sql(__name__, "verify-uploads.sql")
UPLOADS = r"SELECT datname FROM pg_database WHERE datname LIKE '%\_uploads'"
NEWEST_COMMIT = (
    "SELECT extract(epoch FROM coalesce(pg_last_xact_replay_timestamp(), checkpoint_time))::bigint"
    " FROM pg_control_checkpoint()"
)


def main(*words: str) -> None:
    settings = begin_program()
    if "now" not in words and settings["members"] != 1 and not os.path.exists(f"{settings['data']}/standby.signal"):
        return
    copy, recovery, lost = Copy(settings, "verification"), 0, 0
    copy.lock()
    try:
        with copy.removed_after_failure():
            copy.remove()
            began = int(time.time())
            copy.restore_newest()
            recovery = int(time.time()) - began
            lost = max(0, began - int(copy.ask(NEWEST_COMMIT)))
            check(copy)
            log(f"restored in {recovery} s; the newest commit in it was {lost} s old")
            copy.remove()
    except BaseException as error:
        # An interrupted run says nothing about the backup.
        is_interrupted = isinstance(error, SystemExit) and error.code == INTERRUPTED
        if not is_interrupted and "tentatively" not in words:
            report(settings["metrics"], verified=0, recovery_seconds=recovery, lost_seconds=lost)
        raise
    report(settings["metrics"], verified=1, recovery_seconds=recovery, lost_seconds=lost)


def check(copy: Copy) -> None:
    """Checks the copy's tables, indexes and uploads, then stops it and verifies the checksums of its pages."""
    amcheck = (f"{copy.bin}/pg_amcheck", "--progress", "-h", copy.socket, "--all", "--install-missing", "--jobs=1")
    call_with_progress("checks tables and indexes", *AS_POSTGRES, *amcheck)
    for database in copy.ask(UPLOADS).splitlines() if copy.settings["has_uploads"] else ():
        call(*AS_POSTGRES, *psql("-vON_ERROR_STOP=1", sockets=copy.socket, database=database), input=VERIFY_UPLOADS)
    call("systemctl", "stop", copy.unit)
    call_with_progress("checks pages", *AS_POSTGRES, f"{copy.bin}/pg_checksums", "--progress", "-c", "-D", copy.folder)


def report(path: str, verified: int, recovery_seconds: int, lost_seconds: int) -> None:
    """Writes the result of the verification as metrics."""
    samples = [
        Sample("colonnade_backup_verified", verified),
        Sample("colonnade_backup_verification_timestamp_seconds", int(time.time())),
        Sample("colonnade_backup_recovery_seconds", recovery_seconds),
        Sample("colonnade_backup_lost_seconds", lost_seconds),
    ]
    write_metrics(path, samples, {sample.name: "" for sample in samples}, durable=True)
