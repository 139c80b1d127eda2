"""Runs before Patroni starts: bars a member from elections if its disk was reset, as to a snapshot.

`heal` keeps writing a growing number, the stamp, first into the data folder and then into etcd. So a folder whose stamp
is below that in etcd has lost writes. Both stay as they are until the member has caught up with a primary.
After PostgreSQL has stopped, `stamps stop` writes one more, which no snapshot of the running member has.
"""

from __future__ import annotations

import json
import os
import time

from colonnade.onhost.lib.etcd import ABSENT, Key, QuickEtcd
from colonnade.onhost.lib.files import remove, text_or_empty, write_atomically
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.patroni import BAR_FILE, RESET_TAG, STAMP_FILE, STAMPS, Cluster, ClusterSettings
from colonnade.onhost.lib.systemd import warn

# Patroni neither elects a member with the priority 0, nor counts its vote. The tag nofailover belongs to drains.
BAR = json.dumps({"tags": {RESET_TAG: True, "failover_priority": 0}})
BARRED = "takes no part in elections until it has caught up: its disk was reset"


class Settings(ClusterSettings):
    has_replicas: bool


def main(*words: str) -> None:
    settings: Settings = read_settings()
    cluster = Cluster(settings, QuickEtcd)
    # An empty folder gets a copy of the primary's, with that stamp.
    is_voter = settings["has_replicas"] and os.path.exists(f"{cluster.data}/PG_VERSION")
    if words == ("stop",):
        # Beside a PostgreSQL that outlives its Patroni, `heal` still writes the stamp. No shutdown waits for etcd.
        has_stopped = is_voter and not os.path.exists(f"{cluster.data}/postmaster.pid")
        try:
            if has_stopped and not is_reset(cluster, keys := cluster.patroni_keys()):
                renew(cluster, keys)
        except OSError as error:
            warn(str(error))
    elif is_voter and is_reset(cluster, await_keys(cluster)):
        write_atomically(BAR_FILE, BAR, durable=False)
        warn(f"{cluster.server} {BARRED}")
    else:
        remove(BAR_FILE)


def await_keys(cluster: Cluster) -> dict[str, Key]:
    """Waits until etcd answers. Until then Patroni would start no database either."""
    while True:
        try:
            return cluster.patroni_keys()
        except OSError as error:
            warn(str(error))
            time.sleep(1)


def is_reset(cluster: Cluster, keys: dict[str, Key]) -> bool:
    on_disk, in_etcd = _stamps(cluster, keys)
    return on_disk < in_etcd


def renew(cluster: Cluster, keys: dict[str, Key]) -> None:
    """Writes a higher stamp. It follows the clock, so that it also exceeds the stamps from before a restore."""
    stamp = str(max(int(time.time()), max(_stamps(cluster, keys)) + 1))
    write_atomically(f"{cluster.data}/{STAMP_FILE}", stamp, 0o600)
    cluster.etcd.put(f"{cluster.prefix}{STAMPS}{cluster.server}", stamp)


def _stamps(cluster: Cluster, keys: dict[str, Key]) -> tuple[int, int]:
    """Returns the stamps on the disk and in etcd. A missing stamp is 0."""
    on_disk = text_or_empty(f"{cluster.data}/{STAMP_FILE}")
    return int(on_disk) if on_disk.isdigit() else 0, int(keys.get(STAMPS + cluster.server, ABSENT).value or 0)
