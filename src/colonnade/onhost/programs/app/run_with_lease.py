"""run-with-lease PROCESS SERVER UNIT ARGUMENT…: runs a process on one server of the site at a time.

It waits for the process's lease, a row in the app's database, and then starts UNIT with these arguments of systemd-run.
TERM seconds after the beginning of its last renewal the kernel kills it, and systemd then kills UNIT. Another server
takes the lease only after it has seen the row unchanged for EXPIRY seconds. No two clocks are ever compared.
"""

from __future__ import annotations

import os
import signal
import subprocess
import threading
import time
from dataclasses import dataclass, field
from typing import NamedTuple

from colonnade.onhost.lib.own_files import read_sql
from colonnade.onhost.lib.postgres_client import NoAnswer
from colonnade.onhost.lib.systemd import notify
from colonnade.onhost.lib.transient_units import unit_command
from colonnade.onhost.programs.app.job_runs import run_transaction
from colonnade.onhost.programs.app.kill_timer import KillTimer, now
from colonnade.onhost.programs.app.state_folder import state_options
from colonnade.onhost.steps.transient import with_sizes_in_bytes

# Seconds. TERM outlasts a failover of the database, which takes 26 s at most.
INTERVAL, TERM, EXPIRY = 2, 30, 40
# Seconds after which the journal names a renewal that has not been answered. A kill by the kernel leaves no reason.
LATE = 10
# A released lease is left to its last server for so long. So a deploy restarts the process once, where it is.
HANDOVER = 2 * INTERVAL + 1
# Of `systemctl stop`: the unit has stopped, or is gone already.
STOPPED = (0, 5)

CREATE = read_sql(__name__, "create-leases.sql")
READ = read_sql(__name__, "read-lease.sql")
TAKE = read_sql(__name__, "take-lease.sql")
OWN = "WHERE process = %(process)s AND holder = %(token)s"
RENEW = f"UPDATE colonnade.leases SET renewals = renewals + 1 {OWN}"  # noqa: S608 - no value is in the text
RELEASE = f"UPDATE colonnade.leases SET released_in = %(era)s {OWN}"  # noqa: S608


class Row(NamedTuple):
    holder: str
    server: str
    renewals: int
    released_in: str
    era: str
    """Changes with a failover, a restore or an import. Each of them can bring back an older row."""


@dataclass
class Lease:
    process: str
    server: str
    token: str = field(default_factory=lambda: os.urandom(16).hex())
    era: str = ""
    error: str = ""
    is_resumed: bool = False
    """This server was the last holder too, and has seen its program end."""

    def acquire(self) -> float:
        """Waits until this server holds the lease. Returns the moment from which its term counts."""
        last_row, since = None, now()
        while True:
            row = self.query(CREATE)
            if row != last_row:
                last_row, since = row, now()
            if row and now() - since >= self.waiting_time(row):
                began, taken = now(), self.query(TAKE, holder=row.holder, renewals=row.renewals)
                if taken and (taken.holder, taken.era) == (self.token, row.era):
                    self.is_resumed = self.waiting_time(row) == 0
                    return began
            time.sleep(INTERVAL)

    def waiting_time(self, row: Row) -> float:
        """Returns for how long the row must stay as it is. A new row counts as held: an import drops the old row."""
        if row.released_in != row.era:
            return EXPIRY
        return 0 if row.server == self.server else HANDOVER

    def keep(self, timer: KillTimer) -> None:
        """Renews the lease forever, and moves the kill timer with each renewal.

        A lost lease fires the timer at once.
        """
        while True:
            time.sleep(INTERVAL)
            late = threading.Timer(LATE, self.log_late_renewal)
            late.daemon = True
            late.start()
            began, row = now(), self.query(RENEW)
            late.cancel()
            if row:
                timer.set(began + TERM if row.holder == self.token else began)

    def log_late_renewal(self) -> None:
        problem = f"the database has not renewed its lease for {LATE} s"
        print(f"{self.process}: {problem}; after {TERM} s the process is killed", flush=True)

    def release(self) -> None:
        self.query(RELEASE, era=self.era)

    def query(self, statement: str, **values: object) -> Row | None:
        """Runs a statement, and returns the row as it is then. Returns None if the database gives no row."""
        try:
            rows = run_transaction(
                statement, READ, process=self.process, server=self.server, token=self.token, **values
            )
        except NoAnswer as error:
            if str(error) != self.error:
                print(f"{self.process}: its lease cannot be read: {error}", flush=True)
            self.error = str(error)
            return None
        self.error = ""
        if not rows:
            return None
        row = Row(*rows[0])
        self.era = row.era
        return row


def main(process: str, server: str, unit: str, *arguments: str) -> int:
    lease, timer = Lease(process, server), KillTimer()
    notify("STATUS=standby\nREADY=1")
    timer.set(lease.acquire() + TERM)
    threading.Thread(target=lease.keep, args=(timer,), daemon=True).start()
    print(f"{process}: {server} holds its lease", flush=True)
    notify("STATUS=running")
    status = run(unit, (*state_options(unit, is_current=lease.is_resumed), *arguments))
    # systemd-run can also end before its unit.
    if stop(unit):
        lease.release()
    return status


def run(unit: str, arguments: tuple[str, ...]) -> int:
    """Runs the unit until it ends, and returns its exit status. SIGTERM stops the unit."""
    signals: list[int] = []
    signal.signal(signal.SIGTERM, lambda number, frame: signals.append(number))
    # If this program is killed while its request is on the way, the unit must not start after its ExecStopPost.
    options = (f"--unit={unit}", f"--property=ConditionPathExists=/proc/{os.getpid()}", "--expand-environment=no")
    program = subprocess.Popen(unit_command("--wait", *options, *with_sizes_in_bytes(arguments)))
    while program.poll() is None:
        if signals:
            stop(unit)
        time.sleep(0.2)
    return 0 if signals else program.returncode


def stop(unit: str) -> bool:
    """Waits until the unit has finished its work, and returns whether it is known to have ended."""
    return subprocess.run(["systemctl", "stop", unit], stderr=subprocess.DEVNULL, check=False).returncode in STOPPED
