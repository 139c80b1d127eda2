"""A cluster without a primary, whose servers crash, return to snapshots and boot in each step of an election.

Patroni's rules are those of `is_healthiest_node` in Patroni 4.0, for quorum mode. The verdicts of `before-promotion`,
the launcher's rules for /failsafe and `heal`'s completion of /sync are the real ones. One term is enough: a snapshot of
an earlier term is only further behind.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator
from itertools import combinations_with_replacement
from typing import NamedTuple

from colonnade.onhost.programs.patroni import election, heal, launcher
from colonnade.onhost.programs.patroni.election import Election, Member

COMMITS = 2


class Server(NamedTuple):
    commits: int
    is_last_primary: bool = False
    is_voter: bool = True
    """/sync names it."""
    is_drained: bool = False
    is_up: bool = True
    is_barred: bool = False
    """Its stamp has shown a reset."""
    is_in_failsafe: bool = True
    holds_key: bool = False

    @property
    def takes_part(self) -> bool:
        """Patroni neither elects nor counts a member with the tag nofailover or the priority 0."""
        return self.is_up and not self.is_drained and not self.is_barred


class Cluster(NamedTuple):
    servers: tuple[Server, ...]
    """Sorted, because their names do not matter."""
    quorum: int
    acknowledged: int
    resets: tuple[bool, ...]
    """For each reset that may still happen, whether the stamp shows it."""

    def changed(self, server: Server, **fields: object) -> Cluster:
        servers = list(self.servers)
        servers[servers.index(server)] = server._replace(**fields)
        return self._replace(servers=tuple(sorted(servers)))

    @property
    def candidate(self) -> Server | None:
        return next((server for server in self.servers if server.holds_key), None)

    def others(self, server: Server) -> list[Server]:
        servers = list(self.servers)
        servers.remove(server)
        return servers


def outages(members: int, confirmations: int, resets: tuple[bool, ...] = ()) -> Iterator[Cluster]:
    """Yields each cluster that a primary can leave behind. One replica may be drained, and may still be in /sync."""
    primary = Server(COMMITS, is_last_primary=True, is_up=False)
    kinds = ({}, {"is_drained": True}, {"is_drained": True, "is_voter": False})
    for first in (Server(commits, **kind) for kind in kinds for commits in range(COMMITS + 1)):
        for others in combinations_with_replacement(map(Server, range(COMMITS + 1)), members - 2):
            confirmed = sorted((server.commits for server in (first, *others) if server.is_voter), reverse=True)
            if len(confirmed) >= confirmations:
                servers = tuple(sorted((primary, first, *others)))
                yield Cluster(servers, len(confirmed) - confirmations, confirmed[confirmations - 1], resets)


def lone_outages(members: int, resets: tuple[bool, ...] = ()) -> Iterator[Cluster]:
    """Yields each cluster whose replicas have failed before its primary, so that /sync names none of them."""
    primary = Server(COMMITS, is_last_primary=True, is_up=False)
    replica = Server(0, is_voter=False, is_up=False, is_in_failsafe=launcher.bars_nobody(voters=0, members=1))
    for first, *others in combinations_with_replacement(range(COMMITS, -1, -1), members - 1):
        for is_drained in (False, True):
            replicas = [replica._replace(commits=commits) for commits in others]
            servers = (primary, replica._replace(commits=first, is_drained=is_drained), *replicas)
            yield Cluster(tuple(sorted(servers)), 0, first, resets)


def completed(cluster: Cluster) -> Cluster:
    """Returns the cluster after `heal` on a replica has looked at /sync."""
    sync, members = _as_members_see(cluster)
    record = {"leader": sync.last_primary, "sync_standby": ",".join(sync.confirming)}
    complete = heal.completed_sync(record, set(map(str, range(len(cluster.servers)))))
    if cluster.candidate or not members.keys() - {sync.last_primary} or not complete:
        return cluster
    servers = tuple(sorted(server._replace(is_voter=True) for server in cluster.servers))
    return cluster._replace(servers=servers, quorum=complete["quorum"])


def reachable(starts: Iterable[Cluster], *, with_faults: bool = True) -> Iterator[Cluster]:
    """Yields each cluster that can follow, the nearest first."""
    unvisited = deque(seen := set(starts))
    while unvisited:
        yield (cluster := unvisited.popleft())
        following = {*_election_steps(cluster), *(_faults(cluster) if with_faults else ())} - seen
        seen |= following
        unvisited += following


def _faults(cluster: Cluster) -> Iterator[Cluster]:
    """A server that boots within the lease takes its key over, without an election."""
    for server in set(cluster.servers):
        yield cluster.changed(server, is_up=not server.is_up)
        for commits in range(server.commits + 1) if cluster.resets and not server.is_up else ():
            is_barred = server.is_barred or cluster.resets[0]
            yield cluster.changed(server, commits=commits, is_barred=is_barred)._replace(resets=cluster.resets[1:])


def _election_steps(cluster: Cluster) -> Iterator[Cluster]:
    candidate = cluster.candidate
    if not candidate:
        yield completed(cluster)
        yield from (
            cluster.changed(server, holds_key=True) for server in cluster.servers if is_elected(cluster, server)
        )
        return
    if not candidate.is_up or is_refused(cluster):
        yield cluster.changed(candidate, holds_key=False)
    if not candidate.is_up:
        return
    if launcher.writes_failsafe("replica"):
        yield cluster._replace(servers=tuple(sorted(s._replace(is_in_failsafe=s.is_up) for s in cluster.servers)))
    # The members follow the holder of the key, also before its promotion.
    for server in cluster.servers:
        if server.is_up and server.commits < candidate.commits:
            yield cluster.changed(server, commits=server.commits + 1)


def is_elected(cluster: Cluster, server: Server) -> bool:
    """Returns whether the Patroni of this server takes a free leader key."""
    if not server.takes_part or not server.is_in_failsafe:
        return False
    voters = [other for other in cluster.others(server) if other.is_voter and other.takes_part]
    ahead = [voter for voter in voters if voter.commits > server.commits]
    if not all(voter.is_last_primary for voter in ahead):
        return False
    return server.is_voter + len(voters) - len(ahead) > cluster.quorum or (server.is_last_primary and not ahead)


def is_refused(cluster: Cluster) -> bool:
    sync, members = _as_members_see(cluster)
    return bool(election.objection(sync, str(cluster.servers.index(cluster.candidate)), members))


def is_promoted(cluster: Cluster) -> bool:
    return bool(cluster.candidate and cluster.candidate.is_up and not is_refused(cluster))


def reason_to_wait(cluster: Cluster) -> str:
    cluster = completed(cluster)
    sync, members = _as_members_see(cluster)
    failsafe = [str(number) for number, server in enumerate(cluster.servers) if server.is_in_failsafe]
    return election.reason_to_wait(sync, members, failsafe)


def _as_members_see(cluster: Cluster) -> tuple[Election, dict[str, Member]]:
    named = {str(number): server for number, server in enumerate(cluster.servers)}
    (last_primary,) = (name for name, server in named.items() if server.is_last_primary)
    confirming = tuple(name for name, server in named.items() if server.is_voter and name != last_primary)
    members = {name: Member((1, 1 + s.commits), s.is_barred, s.is_drained) for name, s in named.items() if s.is_up}
    return Election(last_primary, confirming, cluster.quorum, is_strict=True), members


# The properties


def loses_commit(cluster: Cluster) -> bool:
    return is_promoted(cluster) and cluster.candidate.commits < cluster.acknowledged


def gets_primary(cluster: Cluster) -> bool:
    """Returns whether a primary comes if nothing fails any more, and no server boots."""
    return any(map(is_promoted, reachable([cluster], with_faults=False)))


def is_provable(cluster: Cluster) -> bool:
    """Returns whether the servers that take part prove that one of them has all commits, and could commit again."""
    cluster = completed(cluster)
    voters = [server for server in cluster.servers if server.is_voter and server.takes_part]
    has_replica = sum(server.is_up for server in cluster.servers) > 1
    return has_replica and (len(voters) > cluster.quorum or any(voter.is_last_primary for voter in voters))
