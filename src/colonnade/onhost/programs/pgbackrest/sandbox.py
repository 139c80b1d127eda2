"""Restores a copy of the database beside the running database."""

from __future__ import annotations

import glob
import math
import os
import signal
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from subprocess import DEVNULL
from typing import Any

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import call, output
from colonnade.onhost.lib.copy_size import room_for_copy
from colonnade.onhost.lib.files import exclusive
from colonnade.onhost.lib.own_files import beside_launcher, launcher
from colonnade.onhost.lib.postgres import psql
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.lib.slices import IN_BACKGROUND
from colonnade.onhost.lib.transient_units import start_timer, stop_units, unit_command
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.programs.pgbackrest.commands import INTERRUPTED
from colonnade.onhost.programs.pgbackrest.replay import LIMITS, Replay, server_options
from colonnade.onhost.programs.pgbackrest.settings import Settings

DISK = "/var/lib/postgresql"
SIGNALS = (signal.SIGHUP, signal.SIGINT, signal.SIGTERM)
PAUSED, PROMOTED = "paused", "promoted"
STATE = f"SELECT CASE WHEN pg_is_in_recovery() THEN pg_get_wal_replay_pause_state() ELSE '{PROMOTED}' END"


def ignore_signals() -> None:
    """Lets no signal cut the clean-up short."""
    for number in SIGNALS:
        signal.signal(number, signal.SIG_IGN)


def interrupt(*_: object) -> None:
    ignore_signals()
    sys.exit(INTERRUPTED)


def locks_for_dump(files: int, connections: int) -> int:
    """Returns the max_locks_per_transaction with which one session can lock a database that has so many files.

    All connections share one table of locks. Twice the files leave room for partitioned tables, which have no file.
    """
    return math.ceil(2 * files / connections)


class Copy(Replay):
    def __init__(self, settings: Settings, name: str) -> None:
        super().__init__(settings, f"{DISK}/{name}")
        self.unit, self.socket, self.spool = (
            f"colonnade-{name}",
            f"/run/colonnade-{name}",
            f"{settings['spool']}/{name}",
        )
        self.limits: dict[str, int] = {}
        """The parameters of LIMITS with which PostgreSQL runs."""

    def ask(self, question: str, **options: Any) -> str:
        return output(
            *AS_POSTGRES, "env", "PGCONNECT_TIMEOUT=10", *psql("-c", question, sockets=self.socket), **options
        )

    def state(self) -> str:
        return self.ask(STATE, check=False, stderr=DEVNULL)

    def lock(self) -> None:
        """Keeps other runs out until the program ends: they would replace the copy, and report each other's results."""
        try:
            self._lock = exclusive(f"/run/{self.unit}.lock", 30)
        except BlockingIOError:
            sys.exit("another command is making this copy: wait until it has ended")

    @contextmanager
    def removed_after_failure(self) -> Iterator[None]:
        """Removes the copy if the block fails, or if a signal interrupts it."""
        try:
            for number in SIGNALS:
                signal.signal(number, interrupt)
            yield
        except BaseException:
            ignore_signals()
            self.remove()
            raise

    def remove(self) -> None:
        """Removes the copy, and the timer that would remove it."""
        # Without a last checkpoint, which may never come.
        call("systemctl", "kill", "--signal=KILL", self.unit, check=False, stderr=DEVNULL)
        stop_units(self.unit, f"{self.unit}-wal", f"{self.unit}-end.timer")
        call("rm", "-rf", self.folder, self.spool)

    def remove_after(self, days: int) -> None:
        """Starts the timer that runs this program's `stop`."""
        try:
            start_timer(f"{self.unit}-end", days * 86400, launcher(), "stop")
        except Failed as failed:
            sys.exit(failed.problem)

    def require_room(self, room_for: Callable[[int], int]) -> None:
        """Ends the program unless the disk has the bytes that `room_for` returns for the database's size."""
        # du fails when a file of the running database vanishes, and still prints the sum.
        size = int(output("du", "-sB1", self.settings["data"], check=False).partition("\t")[0] or 0)
        disk = os.statvfs(DISK)
        if (free := disk.f_bavail * disk.f_frsize) < (needed := room_for(size)):
            sys.exit(f"the copy needs {format_size(needed)}, and {format_size(free)} are free")

    def restore(self, *options: str) -> None:
        """Restores a backup's files. The options are pgBackRest's, and say to which moment."""
        self.require_room(room_for_copy)
        call("install", "-d", "-o", "postgres", "-g", "postgres", "-m", "700", self.folder, self.spool)
        # With archiving on, the copy would write its own WAL into the site's archive. A restore empties its spool.
        paths = (f"--pg1-path={self.folder}", f"--spool-path={self.spool}", f"--lock-path={self.spool}")
        self.restore_files(*paths, "--archive-mode=off", *options)

    def restore_newest(self, **parameters: object) -> None:
        """Makes a promoted copy that has all of the archive. The parameters are PostgreSQL's."""
        choice = self.choose_newest()
        backup = (f"--repo={choice.repository}", f"--set={choice.label}", f"--target-timeline={choice.timeline}")
        self.restore(*backup, "--type=default")
        self.replay(**parameters)
        self.require_replayed(choice.last_segment)

    def replay(self, **parameters: object) -> None:
        """Starts PostgreSQL with these parameters, and returns when it is promoted."""
        wal_unit = f"{self.unit}-wal"
        call(*AS_POSTGRES, "mkfifo", "-m", "600", f"{self.spool}/request", f"{self.spool}/answer")
        call(*self._in_unit(wal_unit), beside_launcher("fetch-wal"), "serve", self.folder, self.spool)
        show = (*AS_POSTGRES, f"{self.bin}/postgres", "-D", self.settings["data"], "-C")
        self.limits = self._raised({limit: int(output(*show, limit, check=False) or 0) for limit in LIMITS})
        self.run_until_promoted(**parameters)
        call("systemctl", "stop", wal_unit)

    def make_room_for_dump(self, **parameters: object) -> None:
        """Starts the promoted copy again if its lock table is too small for pg_dump, which locks each table."""
        files = max(len(os.listdir(database)) for database in glob.glob(f"{self.folder}/base/*"))
        locks = locks_for_dump(files, self.limits["max_connections"])
        if locks > self.limits["max_locks_per_transaction"]:
            self.limits["max_locks_per_transaction"] = locks
            call("systemctl", "stop", self.unit)
            self.run_until_promoted(**parameters)

    def run_until_promoted(self, **parameters: object) -> None:
        """Starts PostgreSQL and waits for its promotion, anew whenever limits must be raised. Exits on a failure."""
        while True:
            postmaster = self._start(*server_options(**self.limits, **parameters))
            has_stopped = self.await_replay(postmaster, lambda: self.state() in (PAUSED, PROMOTED))
            # PostgreSQL pauses or ends at a record that raises a limit.
            if (raised := self._raised(self.limits)) == self.limits:
                break
            self.limits = raised
            call("systemctl", "stop", self.unit, check=False, stderr=DEVNULL)
        if not has_stopped or self.state() != PROMOTED:
            journal = ("journalctl", "-u", self.unit, "-u", f"{self.unit}-wal", "-o", "cat", "-n", "12", "--no-pager")
            sys.exit(output(*journal, check=False))

    def _raised(self, limits: dict[str, int]) -> dict[str, int]:
        """Returns the limits, each raised to what the WAL has demanded so far."""
        return {limit: max(value, self.demanded(limit)) for limit, value in limits.items()}

    def _in_unit(self, name: str, *properties: str) -> list[str]:
        """Returns the first words of a command that runs in a unit of its own, as postgres."""
        options = ("--service-type=exec", "--uid=postgres", "--gid=postgres")
        lines = (f"--property={line}" for line in (*IN_BACKGROUND, *properties))
        return unit_command(*options, f"--unit={name}", *lines)

    def _start(self, *more_options: str) -> int:
        """Starts the copy's PostgreSQL, and returns its process ID, or 0 if it has ended at once."""
        # Without connect() no foreign table, dblink or subscription reaches another database, also not by a socket.
        no_network = "SystemCallFilter=~connect:ENETUNREACH"
        unit = self._in_unit(self.unit, f"RuntimeDirectory={self.unit}", "KillSignal=SIGINT", no_network)
        options = server_options(
            # Today's settings: the backup's may name libraries and files that are gone.
            config_file=f"{self.settings['data']}/postgresql.conf",
            listen_addresses="",
            unix_socket_directories=self.socket,
            hba_file=self.settings["hba"],
            ssl="off",
            archive_mode="off",
            hot_standby="on",
            restore_command=f"{beside_launcher('fetch-wal')} ask {self.folder} {self.spool} %f %p",
            update_process_title="on",
            shared_buffers="64MB",
            primary_conninfo="",
            primary_slot_name="",
            synchronous_standby_names="",
            fsync="off",
            recovery_min_apply_delay=0,
            max_logical_replication_workers=0,
        )
        postgres = (f"{self.bin}/postgres", "-D", self.folder, "--cron.launch_active_jobs=off")
        call(*unit, *postgres, *options, *more_options, check=False)
        return int(output("systemctl", "show", "--value", "-p", "MainPID", self.unit, check=False) or 0)
