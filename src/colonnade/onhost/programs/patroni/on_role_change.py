"""on-role-change ACTION ROLE SITE: tells the replicas at once that there is a new primary. Patroni runs this.

A replica that tried to lead as well, and lost, looks again only a second later. Until a replica follows the new primary
nobody acknowledges a commit. A change of a key wakes the replicas.

PostgreSQL replays all its WAL before a promotion, and would wait for a reader that holds a lock. So this ends them.
"""

import os
import subprocess
import time
from contextlib import suppress

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.etcd import QuickEtcd
from colonnade.onhost.lib.own_files import read_settings, read_sql
from colonnade.onhost.lib.patroni import Cluster, exit_on_failure

END_READERS = read_sql(__name__, "end-readers.sql")
# Seconds for which it watches the promotion.
PROMOTION = 600


def main(action: str, role: str, site: str) -> None:
    if role not in ("primary", "promoted"):
        return
    # A member of etcd may be lost with the former primary.
    cluster = Cluster(read_settings(), QuickEtcd)
    # A restore leaves it on replicas, and a promotion removes only standby.signal. With it a primary does not start.
    with suppress(FileNotFoundError):
        os.unlink(f"{cluster.data}/recovery.signal")
    try:
        wake_replicas(cluster)
    finally:
        end_readers(cluster.data)


def end_readers(data: str) -> None:
    """Ends the transactions that hold up replay, until PostgreSQL is promoted."""
    deadline = time.monotonic() + PROMOTION
    while time.monotonic() < deadline:
        # Most promotions have ended by then.
        time.sleep(0.3)
        if not os.path.exists(f"{data}/standby.signal"):
            return
        with suppress(subprocess.SubprocessError):
            output_of("psql", "-qX", "-d", "postgres", text=END_READERS, timeout=10)


def wake_replicas(cluster: Cluster) -> None:
    with exit_on_failure("on-role-change"):
        # No number: where `status` is missing, Patroni would take that for the position of the last primary.
        cluster.etcd.put(f"{cluster.prefix}optime/leader", f"woken at {time.time_ns()}")
