"""on-role-change ACTION ROLE SITE: tells the replicas at once that there is a new primary. Patroni runs this.

A replica that tried to lead as well, and lost, looks again only a second later. Until a replica follows the new primary
nobody acknowledges a commit. A change of a key wakes the replicas.

A replica replays all its WAL before it is promoted, and before it follows a new primary. It would wait for a reader
that holds a lock, so this ends such readers.

A former primary that starts as a replica may have segments that it has not archived, and that no other member archives.
Patroni archives them only before a rewind, so this does.
"""

import glob
import os
import subprocess
import time
from collections.abc import Callable
from contextlib import suppress

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.etcd import QuickEtcd
from colonnade.onhost.lib.files import remove
from colonnade.onhost.lib.own_files import read_settings, read_sql
from colonnade.onhost.lib.patroni import Cluster, ClusterSettings, exit_on_failure
from colonnade.onhost.lib.postgres import psql
from colonnade.onhost.programs.patroni.replay import postmaster_folder

END_READERS = read_sql(__name__, "end-readers.sql")
FOLLOWS_PRIMARY = read_sql(__name__, "follows-primary.sql")
# Seconds for which it watches the replay, or tries to archive.
REPLAY = 600
# Seconds for one segment, and until the next attempt.
PUSH, PAUSE = 30, 2


class Settings(ClusterSettings):
    push_wal: str


def main(action: str, role: str, site: str) -> None:
    settings: Settings = read_settings()
    # A member of etcd may be lost with the former primary.
    cluster = Cluster(settings, QuickEtcd)
    if action == "on_reload":
        end_readers(cluster.data, follows_primary)
    elif role == "replica":
        archive_leftovers(cluster.data, settings["push_wal"])
    elif action == "on_role_change" and role in ("primary", "promoted"):
        help_promotion(cluster)


def archive_leftovers(data: str, push_wal: str) -> None:
    """Archives the files that still wait for it, the oldest first, for as long as PostgreSQL runs as a replica."""
    deadline = time.monotonic() + REPLAY
    for mark in sorted(glob.glob(f"{data}/pg_wal/archive_status/*.ready")):
        name = os.path.basename(mark).removesuffix(".ready")
        segment = f"{data}/pg_wal/{name}"
        while os.path.exists(segment) and not is_pushed(push_wal, segment):
            time.sleep(PAUSE)
            if time.monotonic() > deadline or not runs_as_replica(data):
                return
        with suppress(FileNotFoundError):
            os.rename(mark, f"{data}/pg_wal/archive_status/{name}.done")
        if not runs_as_replica(data):
            return


def is_pushed(push_wal: str, segment: str) -> bool:
    """Runs the archive's command for the segment. Returns whether it has succeeded in time."""
    try:
        return subprocess.call([push_wal, segment], timeout=PUSH) == 0
    except subprocess.TimeoutExpired:
        return False


def runs_as_replica(data: str) -> bool:
    return os.path.exists(f"{data}/standby.signal") and postmaster_folder(data) == os.path.realpath(data)


def help_promotion(cluster: Cluster) -> None:
    """Removes recovery.signal, wakes the replicas, and ends the readers on this server."""
    # A restore leaves it on replicas, and a promotion removes only standby.signal. With it a primary does not start.
    remove(f"{cluster.data}/recovery.signal")
    try:
        wake_replicas(cluster)
    finally:
        end_readers(cluster.data)


def end_readers(data: str, is_done: Callable[[], bool] = lambda: False) -> None:
    """Ends the transactions that hold up replay, until PostgreSQL is promoted or has ended, or the condition holds.

    Patroni does not exit while its callback runs.
    """
    deadline = time.monotonic() + REPLAY
    while time.monotonic() < deadline:
        # Most promotions have ended by then.
        time.sleep(0.3)
        if not runs_as_replica(data):
            return
        with suppress(subprocess.SubprocessError):
            if is_done():
                return
            _query(END_READERS)


def follows_primary() -> bool:
    return _query(FOLLOWS_PRIMARY) == "t"


def _query(sql: str) -> str:
    return output_of(*psql(), text=sql, timeout=10).strip()


def wake_replicas(cluster: Cluster) -> None:
    """Writes a key in etcd, so that the replicas' Patroni wakes up."""
    with exit_on_failure("on-role-change"):
        # No number: where `status` is missing, Patroni would take that for the position of the last primary.
        cluster.etcd.put(f"{cluster.prefix}optime/leader", f"woken at {time.time_ns()}")
