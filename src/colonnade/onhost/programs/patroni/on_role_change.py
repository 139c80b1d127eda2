"""on-role-change ACTION ROLE SITE: tells the replicas at once that there is a new primary. Patroni runs this.

A replica that tried to lead as well, and lost, looks again only a second later. Until a replica follows the new primary
nobody acknowledges a commit. A change of a key wakes the replicas.
"""

import os
import time
from contextlib import suppress

from colonnade.onhost.lib.etcd import QuickEtcd
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.patroni import Cluster, exit_on_failure


def main(action: str, role: str, site: str) -> None:
    if role not in ("primary", "promoted"):
        return
    # A member of etcd may be lost with the former primary.
    cluster = Cluster(read_settings(), QuickEtcd)
    # A restore leaves it on replicas, and a promotion removes only standby.signal. With it a primary does not start.
    with suppress(FileNotFoundError):
        os.unlink(f"{cluster.data}/recovery.signal")
    with exit_on_failure("on-role-change"):
        # No number: where `status` is missing, Patroni would take that for the position of the last primary.
        cluster.etcd.put(f"{cluster.prefix}optime/leader", f"woken at {time.time_ns()}")
