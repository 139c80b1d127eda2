"""Kills a frozen primary. Runs on each database server.

Patroni renews the lease while PostgreSQL has processes, even if they are stopped or wait for a disk that hangs. So this
program writes to the disk, logs in and runs a transaction. If that takes too long, and nothing else shows that the
primary commits, it kills PostgreSQL and deletes the lease. Fencing is not needed: after SIGKILL a process executes no
further instruction, whatever it waits for.
"""

from __future__ import annotations

import os
import pwd
import re
import subprocess
import time
from itertools import count
from typing import NamedTuple, TypedDict

from colonnade.onhost.lib.etcd import ABSENT, Access, Key, QuickEtcd, deleting, has_value
from colonnade.onhost.lib.https import Json
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.patroni import RESET_TAG, is_primary, key_prefix
from colonnade.onhost.lib.systemd import warn
from colonnade.onhost.programs.patroni.commit_probe import Probe, Session

# Seconds between two checks, and between two looks at a primary whose check is late.
INTERVAL = 2
LOOK_INTERVAL = 1
ETCD_SECONDS = 6
# Seconds. Without new connections the apps fail sooner or later, however well the open connections work.
LONGEST_LOGIN = 300
# Every 5 min a check commits in any case: ArchiveBehind expects that. On an idle site each such commit ends a WAL
# segment, and the primary sends all its 16 MB to each replica.
HEARTBEAT_EVERY = 150

# A local commit does not wait for replicas.
COMMIT = "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'canary', '')"
# Each commit wakes all replicas, and makes each Patroni write to etcd. While no WAL waits for the disk, no commit can
# be stuck. The header of a new segment, 40 bytes, counts as inserted.
COMMIT_IF_WAL_WAITS = f"{COMMIT} WHERE pg_current_wal_insert_lsn() - pg_current_wal_flush_lsn() > 40"

# The report of a drill finds this message in the journal.
KILLING = "no commit for {seconds} s: killing PostgreSQL and deleting its lease"
SPARED = "no commit for {seconds} s, but no replica is known that could take over"
SLOW = "a new session has waited for {seconds} s, but PostgreSQL still commits"


class Settings(TypedDict):
    server: str
    site: str
    data: str
    socket: str
    user: str
    frozen_after: float
    etcd: Access


class Evidence(NamedTuple):
    """What is known while a check is late. Each time is in seconds, and begins with the check at the earliest."""

    waited: float
    """For the check: a write to the disk, a login and a transaction."""
    since_own_commit: float
    """Since the session of the last good check has finished a transaction."""
    since_wal_advanced: float
    """Since the primary has flushed more WAL, as it does when it commits for others."""
    is_postmaster_working: bool


def is_frozen(evidence: Evidence, frozen_after: float) -> bool:
    """Returns whether the primary must be replaced. A slow login alone is no reason."""
    if evidence.waited < frozen_after:
        return False
    if evidence.waited >= LONGEST_LOGIN:
        return True
    # Half, because etcd learns of the last WAL some seconds late. That must not delay the kill.
    if evidence.since_wal_advanced < frozen_after / 2:
        return False
    # Behind a stopped postmaster, the kept session may be the only session that works.
    return evidence.since_own_commit >= frozen_after or not evidence.is_postmaster_working


def until_next_look(waited: float, frozen_after: float) -> float:
    """Returns the seconds to wait, so that one look falls exactly on `frozen_after`."""
    return min(LOOK_INTERVAL, frozen_after - waited) if waited < frozen_after else LOOK_INTERVAL


def has_run(before: str, now: str) -> bool:
    """Returns whether a process has run between two readings of its /proc/PID/status, or waits for a processor."""
    switches = re.compile(r"ctxt_switches:\s*(\d+)")
    return "\nState:\tR" in now or switches.findall(before) != switches.findall(now)


def wal_position(keys: dict[str, Key], server: str) -> int:
    """Returns the highest WAL position that a member has published, or 0 unless this server holds the lease."""
    if keys.get("leader", ABSENT).value != server:
        return 0
    members = (key.record for name, key in keys.items() if name.startswith("members/"))
    return max((member.get("xlog_location", 0) for member in members), default=0)


def can_take_over(member: Json) -> bool:
    tags = member.get("tags", {})
    return member["state"] == "running" and not any(map(tags.get, ("nofailover", "corrupt", RESET_TAG)))


def has_successor(keys: dict[str, Key], server: str) -> bool:
    """Returns whether a replica can take over. Otherwise a kill only adds a crash recovery on the same disk."""
    others = (key for name, key in keys.items() if name.startswith("members/") and name != f"members/{server}")
    return any(can_take_over(member.record) for member in others)


def main() -> None:
    settings: Settings = read_settings()
    # Once: to change the user waits for all threads, also for a thread that waits for the disk.
    os.seteuid(pwd.getpwnam(settings["user"]).pw_uid)
    detector = Detector(settings)
    for number in count():
        detector.check(COMMIT_IF_WAL_WAITS if number % HEARTBEAT_EVERY else COMMIT)
        time.sleep(INTERVAL)


class Detector:
    """Checks this server's PostgreSQL. Keeps the session of each good check until the next good check."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        # The member of etcd on this server may wait for the same disk.
        self.etcd = QuickEtcd(**settings["etcd"], seconds=ETCD_SECONDS)
        self.prefix = key_prefix(settings["site"])
        self.session: Session | None = None

    def check(self, query: str) -> None:
        """Runs the query in a new session if this server is the primary, and replaces the primary if it hangs."""
        data = self.settings["data"]
        if not is_primary(data):
            self.keep(None)
            return
        session = Session(self.settings["socket"])
        login = Probe(data, session, query)
        if keys := self.await_freeze(login):
            self.replace_primary(keys, login)
        # PostgreSQL ends itself when it cannot write WAL. If logins fail too, only the kept session can make it try.
        if login.has_disk_failed and self.session and not Probe(data, self.session, COMMIT).wait(INTERVAL):
            self.keep(None)
        # An error is an answer too, such as "too many clients".
        if login.has_succeeded:
            self.keep(session)
        else:
            session.close()

    def keep(self, session: Session | None) -> None:
        """Keeps `session` open, and closes the session that was kept before."""
        if self.session:
            self.session.close()
        self.session = session

    def await_freeze(self, login: Probe) -> dict[str, Key]:
        """Waits until the login has an answer. If the primary is frozen instead, returns Patroni's keys of that moment.

        While etcd is silent, all servers may wait for the same storage. The next check then counts from zero.
        """
        frozen_after = self.settings["frozen_after"]
        started = last_commit = last_advance = time.monotonic()
        position = 0
        commit: Probe | None = None
        is_logged = False
        frozen: dict[str, Key] = {}
        while not login.wait(until_next_look(time.monotonic() - started, frozen_after)):
            if self.session and (not commit or commit.wait(0)):
                if commit and commit.has_succeeded:
                    last_commit = time.monotonic()
                commit = Probe(self.settings["data"], self.session, COMMIT_IF_WAL_WAITS)
            try:
                keys = self.etcd.keys(self.prefix)
            except OSError as error:
                warn(str(error))
                break
            newest = wal_position(keys, self.settings["server"])
            now = time.monotonic()
            if position and newest > position:
                last_advance = now
            position = max(position, newest)
            is_working = has_run(*login.postmaster_statuses())
            evidence = Evidence(now - started, now - last_commit, now - last_advance, is_working)
            if is_frozen(evidence, frozen_after):
                frozen = keys
                break
            if evidence.waited >= frozen_after and not is_logged:
                warn(SLOW.format(seconds=frozen_after))
                is_logged = True
        if commit and not commit.wait(0):
            self.keep(None)
        return frozen

    def replace_primary(self, keys: dict[str, Key], login: Probe) -> None:
        """Kills Patroni's unit and deletes its leader key. Only warns if there is no successor."""
        # The look at the data folder may wait for the disk, so the login is asked after it.
        if not is_primary(self.settings["data"]) or login.wait(0):
            return
        seconds = self.settings["frozen_after"]
        if not has_successor(keys, self.settings["server"]):
            warn(SPARED.format(seconds=seconds))
            return
        warn(KILLING.format(seconds=seconds))
        # Root is still the real user of this process.
        subprocess.run(["systemctl", "kill", "--signal=KILL", "patroni.service"], user=os.getuid())
        leader = f"{self.prefix}leader"
        try:
            self.etcd.change_if([has_value(leader, self.settings["server"])], deleting(leader))
        except OSError as error:
            warn(f"the lease ends by itself: {error}")
