"""Makes the data of a stopped etcd that of a cluster with one member.

It runs as etcd, on a copy that no other server reaches. An interruption leaves the old data or the finished new data.

--force-new-cluster keeps the cluster's ID, so a lost member that returns learns that it was removed. But it drops the
last entries of the log, which the member's database may have applied already. A new member that replayed this log would
hold other data. So the log is cut off by a snapshot, and each new member gets a copy of the database.
"""

from __future__ import annotations

import os
import subprocess
from collections.abc import Callable
from glob import glob
from typing import TypedDict

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.polling import poll

URL = "https://127.0.0.1:2379"
SECONDS = 120


class NewCluster(TypedDict):
    data: str
    environment: str
    """The file with etcd's variables."""
    ask: str
    """The program that runs etcdctl."""
    member: str
    """NAME=PEER-URL."""
    write_keys: str
    """A shell script that runs in the new cluster."""


def make_new_cluster(cluster: NewCluster) -> None:
    """Turns a copy of etcd's data into a cluster of one member, and swaps it in. The old data stays as `.removed`."""
    data = cluster["data"]
    new = f"{data}.new"
    subprocess.run(["rm", "-rf", new], check=True)
    if os.path.isdir(data):
        subprocess.run(["cp", "-a", data, new], check=True)

    def takes_write() -> bool:
        # A write is lost while the log is still shorter than what the database has applied.
        command = [cluster["ask"], URL, "--command-timeout=1s", "del", "/colonnade/nothing"]
        return run(command).returncode == 0

    def newest_snapshot() -> str:
        return max(glob(f"{new}/member/snap/*.snap"), default="")

    with _start_alone(cluster, new) as etcd:
        try:
            _await(etcd, takes_write, "etcd takes no writes as a cluster of one member")
            if subprocess.run(["sh", "-c", cluster["write_keys"]]).returncode:
                raise Failed("etcd does not take Patroni's keys")
            before = newest_snapshot()
            _await(etcd, lambda: takes_write() and newest_snapshot() != before, "etcd writes no snapshot")
        finally:
            etcd.terminate()
    subprocess.run(["sync", "-f", new], check=True)
    subprocess.run(["rm", "-rf", f"{data}.removed"], check=True)
    if os.path.isdir(data):
        os.rename(data, f"{data}.removed")
    os.rename(new, data)
    subprocess.run(["sync", "-f", data], check=True)


def _start_alone(cluster: NewCluster, folder: str) -> subprocess.Popen[bytes]:
    """Starts etcd on `folder` as a new cluster of one member, and returns the process."""
    variables = (
        f"ETCD_DATA_DIR={folder}",
        f"ETCD_LISTEN_CLIENT_URLS={URL}",
        "ETCD_LISTEN_PEER_URLS=https://127.0.0.1:2380",
        f"ETCD_INITIAL_CLUSTER={cluster['member']}",
        "ETCD_FORCE_NEW_CLUSTER=true",
        "ETCD_SNAPSHOT_COUNT=1",
    )
    script = 'set -ae; . "$0"; exec env -u ETCD_LISTEN_METRICS_URLS "$@" etcd'
    return subprocess.Popen(["sh", "-c", script, cluster["environment"], *variables], stdin=subprocess.DEVNULL)


def _await(etcd: subprocess.Popen[bytes], condition: Callable[[], bool], problem: str) -> None:
    """Waits until the condition holds. Raises Failed with `problem` if etcd exits or the time is up."""
    for _ in poll(SECONDS, 0.2):
        if condition():
            return
        if etcd.poll() is not None:
            break
    raise Failed(problem)
