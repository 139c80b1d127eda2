"""Compares this replica with the others once more. Patroni runs this after it has taken the leader key (pre_promote).

Patroni compares first, and then takes the key if it is free. If Patroni stands still between the two steps, another
primary can come and go, and acknowledge commits that this replica lacks. While this server holds the key, no other
primary can begin. If this program fails, Patroni gives the key back, and stays out of elections for 20 s.
"""

from __future__ import annotations

import sys
import time

from colonnade.onhost.lib.etcd import ABSENT, Key
from colonnade.onhost.lib.https import Json
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.patroni import FAILURES, Cluster, ClusterSettings
from colonnade.onhost.lib.systemd import warn

# Seconds for one answer, as in Patroni's own election, and for all attempts. A refusal can cost 20 s without a primary.
ANSWER, PATIENCE = 2, 10

# The report of a drill finds this message in the journal.
REFUSED = "is not promoted: {reason}"

# A timeline, and the bytes of WAL that a member has received.
Position = tuple[int, int]


def main() -> None:
    settings: ClusterSettings = read_settings()
    cluster = Cluster(settings)
    if reason := reason_to_refuse(cluster):
        warn(f"{cluster.server} {REFUSED.format(reason=reason)}")
        restore_sync(cluster)
        sys.exit(1)


def reason_to_refuse(cluster: Cluster) -> str:
    """Returns why this server must not be promoted, or nothing. Asks again while too few members answer."""
    deadline = time.monotonic() + PATIENCE
    while True:
        try:
            return compare(cluster)
        except FAILURES as error:
            if time.monotonic() >= deadline:
                return str(error)
        time.sleep(0.2)


def compare(cluster: Cluster) -> str:
    keys = cluster.patroni_keys()
    leader = keys.get("leader", ABSENT)
    if leader.value != cluster.server:
        return "it has lost the leader key"
    # Patroni has cleared /failover by now. etcd keeps old revisions for an hour, and an older term had its promotion.
    at_election = cluster.patroni_keys(leader.created) or keys
    if is_forced(cluster.server, at_election.get("failover", ABSENT).record):
        return ""
    sync = (keys if is_quorum(keys) else at_election).get("sync", ABSENT).record
    if not sync.get("leader"):
        return ""  # Commits waited for no replica, or a restore has removed the key.
    if sync["leader"] == cluster.server:
        return newer_timeline(cluster, keys, members_of(sync))
    return missing_votes(cluster, keys, sync)


def missing_votes(cluster: Cluster, keys: dict[str, Key], sync: Json) -> str:
    """Returns nothing if `quorum` + 1 members of /sync are not ahead: one of them has each acknowledged commit."""
    members = members_of(sync)
    needed = int(sync.get("quorum") or 0) + 1 - int(cluster.server in members)
    ahead, silent = [], []
    for name in members:
        if needed <= 0:
            break
        if name == cluster.server:
            continue
        position = position_of(cluster, keys, name)
        if position is None:
            silent.append(name)
        # This server's position is read second, because both may still be receiving the same WAL.
        elif position > own_position(cluster):
            ahead.append(name)
        else:
            needed -= 1
    if needed <= 0:
        return ""
    if ahead:
        return f"{' and '.join(ahead)} may have commits that it lacks"
    raise OSError(f"no answer from {' and '.join(silent)}, which may have commits that it lacks")


def newer_timeline(cluster: Cluster, keys: dict[str, Key], members: list[str]) -> str:
    """Returns nothing unless a member has followed a later primary. The last primary needs no vote."""
    for name in members:
        position = None if name == cluster.server else position_of(cluster, keys, name)
        if position and position[0] > own_position(cluster)[0]:
            return f"{name} is on a newer timeline"
    return ""


def position_of(cluster: Cluster, keys: dict[str, Key], name: str) -> Position | None:
    url = keys.get(f"members/{name}", ABSENT).record.get("api_url") or keys.get("failsafe", ABSENT).record.get(name)
    try:
        return replica_position(cluster.ask(url, ANSWER)) if url else None
    except FAILURES:
        return None


def own_position(cluster: Cluster) -> Position:
    if position := replica_position(cluster.ask(f"{cluster.url}/patroni", ANSWER)):
        return position
    raise OSError("its own Patroni reports no position")


def restore_sync(cluster: Cluster) -> None:
    """Puts back the /sync of the election. Outside quorum mode, Patroni has already named this server as its leader."""
    keys = cluster.patroni_keys()
    leader = keys.get("leader", ABSENT)
    if leader.value == cluster.server and not is_quorum(keys):
        former = cluster.patroni_keys(leader.created).get("sync")
        if former:
            cluster.replace_sync(former.value, keys.get("sync", ABSENT), leader)


# Decisions


def is_forced(server: str, failover: Json) -> bool:
    """Returns whether an operator has chosen this server with `patronictl failover`. A switchover names the leader."""
    return failover.get("member") == server and not failover.get("leader")


def is_quorum(keys: dict[str, Key]) -> bool:
    return keys.get("config", ABSENT).record.get("synchronous_mode") == "quorum"


def members_of(sync: Json) -> list[str]:
    """Returns the synchronous replicas, then the last primary, which is the least likely to answer."""
    return [*filter(None, (sync.get("sync_standby") or "").split(",")), sync["leader"]]


def replica_position(status: Json) -> Position | None:
    """Returns the position in the answer of a Patroni. None for a primary, and while PostgreSQL does not run."""
    wal = status.get("xlog", {})
    received = max(wal.get("received_location") or 0, wal.get("replayed_location") or 0)
    return (status["timeline"], received) if received and status.get("timeline") else None
