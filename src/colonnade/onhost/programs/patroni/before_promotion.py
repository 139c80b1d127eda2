"""Counts the votes for this server again. Patroni runs this after it has taken the leader key (pre_promote).

Patroni counts before it takes the key, and another primary can come and go in between. After a quick reboot it takes
its former key over without any count. While this server holds the key, no other primary can begin. If this program
fails, Patroni gives the key back, and stays out of elections for 20 s.
"""

from __future__ import annotations

import sys
from contextlib import suppress

from colonnade.onhost.lib.etcd import ABSENT, Key
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.patroni import FAILURES, RESET_TAG, Cluster, ClusterSettings
from colonnade.onhost.lib.polling import poll
from colonnade.onhost.lib.systemd import warn
from colonnade.onhost.lib.wal import segment_at, segment_name
from colonnade.onhost.programs.patroni.election import Member, objection, read_election
from colonnade.onhost.programs.patroni.received_wal import mark_as_archived

# Seconds for one answer, as in Patroni's own election.
ANSWER = 2
# Seconds for which missing answers are awaited, because a refusal costs 20 s.
PATIENCE = 10

# The report of a drill finds this message in the journal.
REFUSED = "is not promoted: {reason}"


class Settings(ClusterSettings):
    members: dict[str, str]
    """The URL of each database server's Patroni."""


def main() -> None:
    settings: Settings = read_settings()
    cluster = Cluster(settings)
    if reason := reason_to_refuse(cluster, settings["members"]):
        warn(f"{cluster.server} {REFUSED.format(reason=reason)}")
        restore_sync(cluster)
        sys.exit(1)
    with suppress(*FAILURES):
        timeline, position = ask_member(cluster, cluster.url).position
        mark_as_archived(cluster.data, segment_name(timeline, segment_at(position)))


def reason_to_refuse(cluster: Cluster, urls: dict[str, str]) -> str:
    """Returns why this server must not be promoted, or nothing."""
    for _ in poll(PATIENCE, 0.2):
        try:
            return count_votes(cluster, urls)
        except FAILURES as error:
            reason = str(error)
    return reason


def count_votes(cluster: Cluster, urls: dict[str, str]) -> str:
    """Asks etcd and the members once. Returns the objection to this server. Raises OSError if answers are missing."""
    keys, server = cluster.patroni_keys(), cluster.server
    if keys.get("leader", ABSENT).value != server:
        return "it has lost the leader key"
    at_election = keys_at_election(cluster, keys)
    # An operator has accepted any loss. A new cluster has no /status, and `restore` and `recover` remove it.
    if "status" not in at_election or server in (forced_candidate(at_election), forced_candidate(keys)):
        return ""
    # Outside quorum mode, Patroni has already named this server in /sync.
    sync = (keys if is_quorum(keys) else at_election).get("sync", ABSENT)
    election = read_election(sync.record, keys.get("config", ABSENT).record)
    members = {server: ask_member(cluster, urls[server])}
    for name in dict.fromkeys((*election.voters, *urls)):
        # The ordinary failover does not wait for the lost primary's answer.
        if server != election.last_primary and not objection(election, server, members):
            break
        if name != server and name in urls:
            with suppress(*FAILURES):
                members[name] = ask_member(cluster, urls[name])
            # This server's position is read last, because both may still be receiving the same WAL.
            members[server] = ask_member(cluster, urls[server])
    reason, own = objection(election, server, members), members[server]
    if reason and not own.is_reset and all(member.position <= own.position for member in members.values()):
        raise OSError(reason)
    return reason


def keys_at_election(cluster: Cluster, keys: dict[str, Key]) -> dict[str, Key]:
    """Returns Patroni's keys as they were when this server took the leader key. Patroni has changed some since."""
    leader = keys["leader"]
    is_inherited = leader.changed != leader.created
    return keys if is_inherited else cluster.patroni_keys(leader.created) or keys


def ask_member(cluster: Cluster, url: str) -> Member:
    """Asks a Patroni. Raises OSError if it knows no position, as while it starts or is still a primary."""
    status = cluster.ask(f"{url}/patroni", ANSWER)
    # A server without data has lost whatever it had confirmed.
    if status.get("role") == "uninitialized":
        return Member((0, 0), is_reset=True)
    wal = status.get("xlog", {})
    received = max(wal.get("received_location") or 0, wal.get("replayed_location") or 0)
    if not received or not status.get("timeline"):
        raise OSError(f"Patroni at {url} reports no position")
    return Member((status["timeline"], received), RESET_TAG in status.get("tags", {}))


def restore_sync(cluster: Cluster) -> None:
    """Puts back the /sync of the election. Outside quorum mode, Patroni has already named this server as its leader."""
    keys = cluster.patroni_keys()
    leader = keys.get("leader", ABSENT)
    if leader.value == cluster.server and not is_quorum(keys):
        former = cluster.patroni_keys(leader.created).get("sync")
        if former:
            cluster.replace_sync(former.value, keys.get("sync", ABSENT), leader)


def forced_candidate(keys: dict[str, Key]) -> str:
    """Returns the server that `patronictl failover` has named. A switchover names the leader too."""
    failover = keys.get("failover", ABSENT).record
    return "" if failover.get("leader") else failover.get("member") or ""


def is_quorum(keys: dict[str, Key]) -> bool:
    return keys.get("config", ABSENT).record.get("synchronous_mode") == "quorum"
