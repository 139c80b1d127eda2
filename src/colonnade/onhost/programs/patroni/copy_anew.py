"""Replaces the data of this replica by a copy of the primary, if the primary has no bad page.

    copy-anew [--force]         asks first, unless forced
    copy-anew --keep-commits    only keeps the WAL of the commits that the primary lacks, and prints their summary
    copy-anew --check-primary   also verifies the primary: 0 if all pages are right, 3 if there is no primary, else 1

Patroni erases a replica before it copies, and a copy fails at the first bad page. The replica may then have had the
only good version of that page.
"""

from __future__ import annotations

import os
import subprocess
import sys
import time
from contextlib import suppress
from urllib.parse import urlsplit

from colonnade.onhost.lib import postgres
from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.etcd import ABSENT
from colonnade.onhost.lib.https import Json
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.patroni import FAILURES, Cluster, ClusterSettings
from colonnade.onhost.lib.wal import Lineage, parse_position
from colonnade.onhost.programs.patroni.forks import History, keep_commits

# Not 2: Python ends with 2 when it cannot open this program, and `rewind` would let Patroni erase the data.
NO_PRIMARY = 3
# The primary reads all its files as for a copy, verifies them, and sends nothing.
VERIFY = "BASE_BACKUP (TARGET 'blackhole', CHECKPOINT 'fast', WAIT false)"
# Seconds for a new copy to begin streaming, while its position does not change.
START = 120


class NoPrimary(OSError):
    """No member holds the leader key."""


def main() -> None:
    settings: ClusterSettings = read_settings()
    cluster = Cluster(settings)
    try:
        match sys.argv[1:]:
            case ["--keep-commits"]:
                report_commits(cluster)
            case ["--check-primary"]:
                verify_primary(cluster)
                report_commits(cluster)
            case [] | ["--force"]:
                copy_anew(cluster, sys.argv[1:])
            case _:
                sys.exit(__doc__)
    except FAILURES as error:
        print(error, file=sys.stderr)
        sys.exit(NO_PRIMARY if isinstance(error, NoPrimary) else 1)


def copy_anew(cluster: Cluster, options: list[str]) -> None:
    """Verifies the primary, replaces this replica's data with a new copy, and waits until it streams."""
    print("The primary verifies all its pages. That takes as long as reading the database.", flush=True)
    verify_primary(cluster)
    report_commits(cluster)
    before = identity(cluster)
    reinit = (*cluster.patronictl, "reinit", cluster.site, cluster.server, "--wait")
    subprocess.run([*reinit, *options], check=True)
    # patronictl also ends with 0 when Patroni has refused, or the copy has failed.
    if identity(cluster) in (None, before):
        raise OSError(f"{cluster.server} was not copied; try: journalctl -u patroni -n 50")
    await_streaming(cluster)
    print(f"{cluster.server} has a new copy, and streams from the primary")


def find_primary(cluster: Cluster) -> tuple[str, Json]:
    """Returns the primary's name and its key in etcd. Raises NoPrimary unless another member is the primary."""
    keys = cluster.patroni_keys()
    name = keys.get("leader", ABSENT).value
    primary = keys.get(f"members/{name}", ABSENT).record
    if name == cluster.server:
        raise NoPrimary(f"{name} is the primary; try: colonnade drain {name}, which makes it a replica")
    if not primary:
        raise NoPrimary("there is no primary to copy; try: colonnade status")
    return name, primary


def psql_for(cluster: Cluster, primary: Json, purpose: str) -> tuple[str, ...]:
    """Returns the command that opens a replication connection to the primary."""
    address, paths = urlsplit(primary["conn_url"]), cluster.paths
    connection = (
        f"host={address.hostname} port={address.port} user=replicator replication=true "
        f"application_name=colonnade-{purpose} options='-c client_min_messages=warning' "
        f"sslmode=verify-ca sslrootcert={paths['ca']} sslcert={paths['certificate']} sslkey={paths['key']} "
        "connect_timeout=5 keepalives_idle=5 keepalives_interval=2 keepalives_count=5"
    )
    return tuple(postgres.psql("-w", database=connection, program=paths["psql"]))


def report_commits(cluster: Cluster) -> None:
    """Keeps the WAL of this server's commits that the primary lacks, and prints their summary."""
    _, primary = find_primary(cluster)
    psql = psql_for(cluster, primary, "history")
    _, timeline, position, *_ = output_of(*psql, "-c", "IDENTIFY_SYSTEM").split("|")
    history = "" if timeline == "1" else output_of(*psql, "-c", f"TIMELINE_HISTORY {timeline}").partition("|")[2]
    if summary := keep_commits(cluster.paths, History(Lineage.parse(int(timeline), history), parse_position(position))):
        print(summary, flush=True)


def verify_primary(cluster: Cluster) -> None:
    """Raises OSError unless another member is the primary, and has just found all its checksums right."""
    name, primary = find_primary(cluster)
    if files := primary.get("tags", {}).get("corrupt"):
        raise OSError(f"the primary {name} is corrupt, in {', '.join(files)}: {cluster.server} keeps its data")
    # psql counts BASE_BACKUP as failed in any case, but prints nothing if the primary sent no error. The second command
    # proves that the connection has lasted.
    psql = (*psql_for(cluster, primary, "verify"), "-c", VERIFY, "-c", "IDENTIFY_SYSTEM")
    done = subprocess.run(psql, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, errors="replace")
    if done.returncode or done.stderr.strip():
        errors = " ".join(done.stderr.split())
        raise OSError(f"the primary {name} is not verified, so {cluster.server} keeps its data: {errors}")


def identity(cluster: Cluster) -> int | None:
    """Returns a value that only a new copy changes, or None if there is no data."""
    with suppress(FileNotFoundError):
        return os.stat(f"{cluster.data}/PG_VERSION").st_mtime_ns
    return None


def await_streaming(cluster: Cluster) -> None:
    """Waits until this replica streams. Raises `OSError` after `START` seconds without progress."""
    deadline, position = time.monotonic() + START, None
    while time.monotonic() < deadline:
        with suppress(*FAILURES):
            status = cluster.ask(f"{cluster.url}/patroni")
            if status.get("replication_state") == "streaming":
                return
            if (current := status.get("xlog")) != position:
                deadline, position = time.monotonic() + START, current
        time.sleep(1)
    raise OSError(f"{cluster.server} has a new copy, but does not stream yet; try: colonnade status")
