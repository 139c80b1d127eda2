"""Restores a backup into a folder, and watches PostgreSQL replay WAL there.

Commands show the operator each line that begins with `progress: ` or `warning: `.
"""

from __future__ import annotations

import glob
import os
import re
import signal
import sys
import time
from collections.abc import Callable

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import output
from colonnade.onhost.lib.files import text_or_empty
from colonnade.onhost.lib.own_files import beside_launcher, read_settings
from colonnade.onhost.lib.repository import repeat_throttled
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.lib.standby_paths import STANDS_BY
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.lib.wal import format_position, number_of, parse_history, segment_at
from colonnade.onhost.programs.pgbackrest.commands import failure_with_progress, log
from colonnade.onhost.programs.pgbackrest.settings import FILE, Settings
from colonnade.onhost.steps.choose_backup import Choice, choose_backup

# A standby must allow as many of each as its primary did. The values are their names in pg_controldata.
LIMITS = {
    "max_connections": "max_connections setting",
    "max_worker_processes": "max_worker_processes setting",
    "max_wal_senders": "max_wal_senders setting",
    "max_prepared_transactions": "max_prepared_xacts setting",
    "max_locks_per_transaction": "max_locks_per_xact setting",
}
TIMELINE = "--target-timeline="


def begin_program() -> Settings:
    """Returns the settings, and lets pgBackRest read the partner's backups if the site stands by."""
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    settings: Settings = read_settings(beside_launcher(FILE))
    if settings["partner_config"] and os.path.exists(STANDS_BY):
        os.environ["PGBACKREST_CONFIG"] = settings["partner_config"]
    return settings


def server_options(**parameters: object) -> list[str]:
    """Returns the options of `postgres` that set these parameters. Of two options for a parameter, the last counts."""
    return [f"--{name}={value}" for name, value in parameters.items()]


class Replay:
    """A data folder of PostgreSQL into which a backup is restored."""

    def __init__(self, settings: Settings, folder: str) -> None:
        self.settings, self.folder = settings, folder
        self.stanza = f"--stanza={settings['stanza']}"

    @property
    def version(self) -> str:
        """Returns the major version of the data, or "" if the folder has none."""
        return text_or_empty(f"{self.folder}/PG_VERSION").strip()

    @property
    def bin(self) -> str:
        """Returns the folder of the programs for the data."""
        return f"/usr/lib/postgresql/{self.version}/bin" if self.version else self.settings["bin"]

    @property
    def is_older(self) -> bool:
        """Returns whether the data is that of a partner with an older PostgreSQL than this site's."""
        return self.bin != self.settings["bin"]

    def control(self, name: str) -> str:
        """Returns a value of pg_controldata, or an empty string."""
        text = output(f"{self.bin}/pg_controldata", self.folder, check=False, env=os.environ | {"LC_ALL": "C"})
        return "".join(re.findall(rf"(?m)^{name}: *(.*)", text))

    def demanded(self, limit: str) -> int:
        """Returns the value that the WAL has demanded so far for a parameter of LIMITS."""
        return int(self.control(LIMITS[limit]) or 0)

    def choose_newest(self, *skip: str) -> Choice:
        """Returns the backup that leads to the end of the archive, or ends the program. `skip` are labels."""
        try:
            choice, warnings = choose_backup(self.settings["stanza"], whole=True, skip=skip)
        except Failed as failed:
            sys.exit(failed.problem)
        for warning in warnings:
            log(warning)
        return choice

    def restore_files(self, *options: str) -> None:
        """Runs `pgbackrest restore`, whose own timeouts end it when the storage is silent.

        The timeline goes to PostgreSQL directly, which takes its history from any repository. pgBackRest would demand
        the history from the backup's own repository, which may have been away when the timeline began.
        """
        timelines = [option.removeprefix(TIMELINE) for option in options if option.startswith(TIMELINE)]
        words = [f"{TIMELINE}current" if option.startswith(TIMELINE) else option for option in options]
        pgbackrest = ("pgbackrest", self.stanza, "--log-level-console=detail")

        def attempt() -> str:
            failure = failure_with_progress("restores files", *AS_POSTGRES, *pgbackrest, *words, "restore")
            # The next attempt goes on with the files that are there.
            if "--delta" not in words:
                words.append("--delta")
            return failure

        if repeat_throttled(attempt, str):
            sys.exit(1)
        if timelines:
            with open(f"{self.folder}/postgresql.auto.conf", "a") as file:
                file.write(f"recovery_target_timeline = '{timelines[-1]}'\n")

    def await_replay(self, postmaster: int, is_done: Callable[[], bool] = lambda: False) -> bool:
        """Returns True once `is_done`, and False if PostgreSQL ends first. Ends the program if replay stands still."""
        patience, activity, looked = self.settings["patience"], "", time.monotonic()
        deadline = looked + patience
        while not is_done():
            if not re.search(r"(?m)^State:\t[^Z]", text_or_empty(f"/proc/{postmaster}/status")):
                return False
            time.sleep(0.2)
            if time.monotonic() < looked + 10:
                continue
            looked, before, activity = time.monotonic(), activity, replay_activity(postmaster)
            if activity != before:
                deadline = looked + patience
                log(f"progress: {activity}")
            elif looked >= deadline:
                raise SystemExit(f"PostgreSQL has made no progress for {patience} s: {activity}")
        return True

    def require_replayed(self, segment: str) -> None:
        """Ends the program unless replay has reached this segment before the promotion.

        PostgreSQL takes a missing or damaged record for the end of the archive.
        """
        with open(max(glob.glob(f"{self.folder}/pg_wal/*.history"))) as file:
            *_, end = parse_history(file.read()).values()
        if segment_at(end) < number_of(segment):
            sys.exit(f"replay has ended at {format_position(end)}, but the archive goes on to segment {segment}")


def replay_activity(postmaster: int) -> str:
    """Returns a line that changes for as long as PostgreSQL replays WAL or writes its result."""
    size, segments = 0, ""
    for process in filter(str.isdigit, os.listdir("/proc")):
        if f"\nPPid:\t{postmaster}\n" not in text_or_empty(f"/proc/{process}/status"):
            continue
        title = text_or_empty(f"/proc/{process}/cmdline")
        if ": startup" in title or ": checkpointer" in title:
            segments += "".join(re.findall(r" [0-9A-F]{24}", title))
            size += sum(map(int, re.findall(r"(?m)^[rw]char: (\d+)", text_or_empty(f"/proc/{process}/io"))))
    return f"replays WAL{segments}, {format_size(size, 'MB')} read and written"
