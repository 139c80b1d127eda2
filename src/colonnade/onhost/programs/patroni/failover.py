"""Replaces a primary within seconds when its server is lost. Runs on each database server.

Patroni promotes a replica when the primary's lease in etcd ends, up to 20 s after the loss. This program deletes the
lease earlier. That is safe only if the old primary can commit nothing more, because it may still run behind a broken
network. A commit needs the confirmation of a replica. So every replica that may confirm one fences the primary first:
it blocks the connections between them.

- On a replica: if the primary does not answer for 2 s, fence it and vote for its replacement. If all have voted,
  delete its lease.
- On a primary: if neither another member nor etcd answers, fence this server, so that clients read no old data.
- Later: remove the fence when it is no longer needed.
- At boot, before Patroni starts: withdraw the vote, because the reboot has removed the fence.
"""

from __future__ import annotations

import os
import re
import select
import socket
import struct
import sys
import time
from contextlib import ExitStack
from typing import TypedDict

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.etcd import Access, Key, QuickEtcd, deleting, has_value, is_unchanged
from colonnade.onhost.lib.https import Json
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.patroni import FAILURES, ask_patroni, is_primary, key_prefix
from colonnade.onhost.lib.systemd import notice, warn

# Exists while there is a fence, and contains the name of the fenced server.
FENCE = "/run/colonnade-failover"
FENCE_TABLE = "table inet colonnade_failover"
ETCD_PORT, POSTGRES_PORT, PATRONI_PORT = 2379, 5432, 8008

# Seconds between two checks. A primary that is alone fences itself within this, two attempts and etcd's timeout of 1 s:
# about when its replicas begin to vote. The promotion comes after that.
INTERVAL = 0.5
# Seconds for an attempt to connect. Three attempts at each of two ports fill the silence.
ATTEMPT = 0.3
# Seconds without an answer after which a primary is lost.
SILENCE = 2
# Seconds for which a vote counts. The fence stays longer than that.
VOTE = 5
# Seconds for which a fence keeps Patroni from asking the lost primary.
ELECTION = 10
# Seconds for an answer of etcd or Patroni, and for a command.
ANSWER, COMMAND = 1, 5

# The states in which Patroni has PostgreSQL's port open, or has closed it on purpose.
INTENDED = ("running", "stopping", "restarting")

# The report of a drill finds these messages in the journal.
FENCED = "fenced {primary}: no answer for {seconds} s"
LEASE_DELETED = "deleted the lease of {primary}, which is fenced by {servers}"
FENCED_ITSELF = "fenced {server}, this server: neither etcd nor another member answers"
STILL_FENCED = "{primary} is still fenced: {reason}"


class Settings(TypedDict):
    server: str
    members: dict[str, str]
    """The address of each database server."""
    site: str
    data: str
    ca: str
    etcd: Access


def main() -> None:
    cluster = Cluster(read_settings())
    if sys.argv[1:] == ["boot"]:
        return withdraw_after_boot(cluster)
    while True:
        check(cluster)
        time.sleep(INTERVAL)


def check(cluster: Cluster) -> None:
    """Keeps nothing in memory for the next check, so the program can be restarted at any time."""
    try:
        if os.path.exists(FENCE):
            review_fence(cluster)
        elif primary := cluster.followed_primary():
            replace_if_lost(cluster, primary)
        elif is_primary(cluster.data):
            protect_readers(cluster)
    except FAILURES as error:
        notice(str(error))


def replace_if_lost(cluster: Cluster, primary: str) -> None:
    """Fences a primary that does not answer, and deletes its lease when all replicas have fenced it."""
    lost_at = time.monotonic() + SILENCE
    while time.monotonic() < lost_at:
        if cluster.answers(primary):
            return
        time.sleep(0.1)

    # The revision of the leader key changes with each new leader: it identifies the term.
    leader = cluster.read("leader")
    term = leader.changed
    if leader.value != primary:
        return
    fence_primary(primary, cluster.members[primary])
    warn(FENCED.format(primary=primary, seconds=SILENCE))
    cluster.vote(term)

    while time.monotonic() < lost_at + VOTE:
        sync = cluster.read("sync")
        voters = voters_for(term, cluster.votes())
        if can_commit_nothing(primary, sync.record, voters):
            if cluster.delete_lease(leader, sync, voters):
                warn(LEASE_DELETED.format(primary=primary, servers=", ".join(sorted(voters))))
                return
        elif cluster.read("leader").changed != term:
            return  # Another replica was faster.
        time.sleep(0.1)


def protect_readers(cluster: Cluster) -> None:
    """Fences this primary if it is alone: the others may have a new primary by now."""
    others = cluster.members.keys() - {cluster.server}
    if not cluster.answers(*others) and not cluster.has_etcd():
        fence_this_server(cluster.server)
        warn(FENCED_ITSELF.format(server=cluster.server))


def review_fence(cluster: Cluster) -> None:
    """Removes the fence if it is no longer needed."""
    with open(FENCE) as file:
        fenced, *_ = file.read().split()
    if fenced == cluster.server:
        if is_primary(cluster.data) and may_be_replaced(cluster):
            return
    else:
        age = time.time() - os.path.getmtime(FENCE)
        # A negative age means that the clock was set back. Safety does not depend on the age.
        if 0 <= age < VOTE:
            return
        # If etcd does not answer, the vote may still count, and the fence stays.
        cluster.withdraw_vote()
        if reason := reason_to_keep_fence(cluster, fenced):
            if age > 3 * VOTE:
                notice(STILL_FENCED.format(primary=fenced, reason=reason))
            return
    remove_fence()


def may_be_replaced(cluster: Cluster) -> bool:
    """Returns whether another server may lead. Without etcd it asks all members, as Patroni's failsafe mode does."""
    try:
        return cluster.read("leader").value != cluster.server
    except OSError:
        return not all(map(cluster.is_replica, cluster.members.keys() - {cluster.server}))


def withdraw_after_boot(cluster: Cluster) -> None:
    """Waits until etcd answers: with a vote that counts and no fence, a commit could be confirmed and then lost."""
    while True:
        try:
            return cluster.withdraw_vote()
        except OSError:
            time.sleep(0.1)


# Decisions


def voters_for(term: int, votes: dict[str, str]) -> set[str]:
    """Returns the servers that have fenced the primary in this term. A vote against an earlier term does not count."""
    return {server for server, vote in votes.items() if vote == str(term)}


def can_commit_nothing(primary: str, sync: Json, fenced_by: set[str]) -> bool:
    """Returns whether every replica that may confirm a commit of the primary has fenced it.

    `sync` is Patroni's record of these replicas. One observer alone may itself be the server with the broken network.
    """
    replicas = set((sync.get("sync_standby") or "").split(",")) - {""}
    return sync.get("leader") == primary and bool(replicas) and replicas <= fenced_by and len(fenced_by) >= 2


def reason_to_keep_fence(cluster: Cluster, fenced: str) -> str:
    """Returns why this replica could still confirm a commit that the new primary lacks. Empty if it cannot."""
    if fenced not in cluster.members:
        return ""  # It was removed from the site, and the firewall blocks it.
    if cluster.followed_primary() != fenced:
        return open_connections(cluster.members[fenced])
    is_leader = cluster.read("leader").value == fenced
    return "" if is_leader else "this server still replicates from it"


# What this server knows of the cluster


class Cluster:
    """PostgreSQL's files on this server, the other members, and Patroni's keys in etcd."""

    def __init__(self, settings: Settings) -> None:
        self.server, self.members = settings["server"], settings["members"]
        self.data, self.ca = settings["data"], settings["ca"]
        self.etcd = QuickEtcd(**settings["etcd"], seconds=ANSWER)
        self.patroni_keys = key_prefix(settings["site"])
        self.vote_keys = f"/colonnade/{settings['site']}/shut-out/"

    def followed_primary(self) -> str | None:
        """Returns the member from which this server replicates."""
        if is_primary(self.data):
            return None
        with open(f"{self.data}/postgresql.conf") as file:
            connections = [line for line in file if line.startswith("primary_conninfo")]
        host = re.search(r"host='?\"?([^ '\"]+)", connections[-1]) if connections else None
        return next((name for name, address in self.members.items() if host and address == host[1]), None)

    def answers(self, *names: str) -> bool:
        """Returns whether one of these members has a PostgreSQL that accepts a connection, or a Patroni that works."""
        addresses = [self.members[name] for name in names]
        if accepts(addresses, POSTGRES_PORT):
            return True
        return accepts(addresses, PATRONI_PORT) and not all(map(self.has_lost_postgresql, names))

    def has_lost_postgresql(self, name: str) -> bool:
        """Returns whether a Patroni is without PostgreSQL against its will.

        It should then give up its lease. On a disk with I/O errors it cannot, because its certificates are there.
        """
        try:
            # Unlike /patroni, /health does not repeat a query that has failed.
            return self.ask_member(name, "health").get("state") not in INTENDED
        except FAILURES:
            return False

    def is_replica(self, name: str) -> bool:
        return self.ask_member(name, "patroni").get("role") == "replica"

    def ask_member(self, name: str, path: str) -> Json:
        """Asks the Patroni of a member. Raises OSError if there is no answer."""
        address = self.members[name]
        host = f"[{address}]" if ":" in address else address
        return ask_patroni(f"https://{host}:{PATRONI_PORT}/{path}", self.ca, ANSWER)

    def has_etcd(self) -> bool:
        """Returns whether etcd answers a read."""
        try:
            self.read("leader")
        except FAILURES:
            return False
        return True

    def read(self, key: str) -> Key:
        return self.etcd.get(self.patroni_keys + key)

    def votes(self) -> dict[str, str]:
        """Returns the term against which each server has voted."""
        return {server: vote.value for server, vote in self.etcd.keys(self.vote_keys).items()}

    def vote(self, term: int) -> None:
        self.etcd.put(self.vote_keys + self.server, str(term), seconds=VOTE)

    def withdraw_vote(self) -> None:
        self.etcd.delete(self.vote_keys + self.server)

    def delete_lease(self, leader: Key, sync: Key, voters: set[str]) -> bool:
        """Deletes the leader key, unless the leader, its replicas or a vote have changed. Patroni then elects."""
        name = f"{self.patroni_keys}leader"
        conditions = [is_unchanged(name, leader.changed), is_unchanged(f"{self.patroni_keys}sync", sync.changed)]
        conditions += [has_value(self.vote_keys + voter, str(leader.changed)) for voter in sorted(voters)]
        deleted = self.etcd.change_if(conditions, deleting(name))
        if deleted:
            # If its server returned within the 20 s of this session, Patroni there would promote PostgreSQL once more.
            self.etcd.call("lease/revoke", ID=leader.lease)
        return deleted


# The fence


def fence_primary(name: str, address: str) -> None:
    """Blocks replication from the primary, and resets connections to it so that Patroni does not wait for an answer.

    The resets at Patroni's port end by themselves: the election may need the vote of that server once it has returned.
    """
    family = "ip6" if ":" in address else "ip"
    ports = f"{{ {ETCD_PORT}, {POSTGRES_PORT}, {PATRONI_PORT} timeout {ELECTION}s }}"
    set_fence(
        name,
        # The resets arrive through the loopback interface.
        incoming=f"iif lo accept; {family} saddr {address} tcp sport {POSTGRES_PORT} drop",
        outgoing=f"{family} daddr {address} tcp dport @refused reject with tcp reset",
        sets=f"set refused {{ type inet_service; flags timeout; elements = {ports}; }}",
    )


def fence_this_server(name: str) -> None:
    """Blocks all clients of PostgreSQL and Patroni here."""
    ports = f"{{ {POSTGRES_PORT}, {PATRONI_PORT} }}"
    set_fence(name, incoming=f"tcp dport {ports} drop", outgoing=f"tcp sport {ports} drop")


def set_fence(name: str, incoming: str, outgoing: str, sets: str = "") -> None:
    """Records the fence's name, and replaces the nftables fence table with the given rules."""
    # Written first: what is half done is removed later.
    with open(FENCE, "w") as file:
        file.write(name)
    rules = f"""\
{FENCE_TABLE}
delete {FENCE_TABLE}
{FENCE_TABLE} {{
{sets}
chain input {{ type filter hook input priority -300; {incoming}; }}
chain output {{ type filter hook output priority -300; {outgoing}; }}
}}
"""
    output_of("nft", "-f", "-", text=rules, timeout=COMMAND)


def remove_fence() -> None:
    output_of("nft", f"{FENCE_TABLE}; delete {FENCE_TABLE}", timeout=COMMAND)
    os.unlink(FENCE)


# The network


def accepts(addresses: list[str], port: int) -> bool:
    """Returns whether one of the addresses accepts a connection in time. All are tried at once."""
    deadline = time.monotonic() + ATTEMPT
    with ExitStack() as sockets:
        attempts = [sockets.enter_context(start_connection(address, port)) for address in addresses]
        while attempts and (left := deadline - time.monotonic()) > 0:
            for attempt in select.select([], attempts, [], left)[1]:
                if attempt.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 0:
                    return True
                attempts.remove(attempt)
    return False


def start_connection(address: str, port: int) -> socket.socket:
    """Begins a TCP connection without waiting for it, and returns the socket. Closing it sends a reset."""
    attempt = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
    attempt.setblocking(False)
    # Ends the handshake with a reset instead of its last packet: otherwise PostgreSQL starts a process for each check.
    attempt.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 0)
    attempt.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    attempt.connect_ex((address, port))
    return attempt


def open_connections(address: str) -> str:
    """Returns the connections of this server to PostgreSQL at the address, one a line."""
    return output_of("ss", "-Htn", "dst", address, "and", "dport", "=", f":{POSTGRES_PORT}", timeout=COMMAND).strip()
