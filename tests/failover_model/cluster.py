"""The cluster: three database servers, their network, etcd, and what PostgreSQL, Patroni and the program do with them.

An event changes one of them. Where the real ones need a while, other events may come first. The model takes for granted
that Patroni keeps its own promises: a primary stops before its lease ends, and only a server that Patroni's record of
synchronous replicas names, and that is not behind the others named there, takes over. Unless the budget has
`stalls`, a Patroni that has compared itself with the others asks for the leader key before a whole term has passed.
The check before a promotion is the real one. It runs only if the budget has `checks`: otherwise it would hide a fault
of the fence, which must hold without it.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from functools import cache
from itertools import combinations
from typing import NamedTuple

from tests.failover_model.etcd import Etcd
from tests.failover_model.hook import PROMOTE, REFUSE, next_step
from tests.failover_model.program import NO_ETCD, SITE, Call, Run, next_call

NAMES = ("db1", "db2", "db3")
ETCD = "etcd"
LINKS = tuple(frozenset(pair) for pair in (*combinations(NAMES, 2), *((name, ETCD) for name in NAMES)))
LEADER, SYNC, VOTES = f"/service/{SITE}/leader", f"/service/{SITE}/sync", f"/colonnade/{SITE}/shut-out/"
# Without a synchronous replica a strict Patroni lets any replica confirm a commit, and none take over.
ANY = frozenset(NAMES)

Keys = tuple[tuple[str, tuple[str, int]], ...]


class Server(NamedTuple):
    name: str
    follows: str = ""
    """Whose replica it is; nothing for a primary."""
    runs: bool = True
    commits: int = 0
    """Bits, one for each commit that it has."""
    confirming: frozenset[str] = frozenset()
    """Of a primary: any one of these confirms a commit."""
    is_candidate: bool = False
    """It has seen that no other is ahead."""
    check: tuple[str, ...] | None = None
    """While it has the leader key and is not promoted yet: the answers that the check has had."""
    fenced: str = ""
    run: Run | None = None

    @property
    def is_primary(self) -> bool:
        return self.runs and not self.follows


class Budget(NamedTuple):
    """How much may still happen."""

    commits: int = 1
    cuts: int = 0
    repairs: int = 0
    reboots: int = 0
    stalls: bool = False
    """A candidate's Patroni may stand still while the old primary takes its lease again and loses it again."""
    checks: bool = False
    """Patroni runs the check before a promotion."""
    slow_checks: bool = False
    """Other events may come between the steps of the check before a promotion."""
    freezes: bool = False
    """A Patroni may also stand still after the check has passed, until its lease has ended."""
    revision: int = 4
    """From this one of etcd on, only a check is followed to its end. What comes then is the same with other names."""


class Cluster(NamedTuple):
    servers: tuple[Server, ...]
    keys: Keys
    revision: int
    budget: Budget
    newest: str
    """Who was promoted last."""
    cuts: frozenset[frozenset[str]] = frozenset()
    acknowledged: int = 0
    """Bits, one for each commit that a client was told of."""

    def server(self, name: str) -> Server:
        return self.servers[NAMES.index(name)]

    @property
    def lost(self) -> int:
        """Acknowledged commits that the newest primary lacks."""
        return self.acknowledged & ~self.server(self.newest).commits

    @property
    def leader(self) -> str:
        return dict(self.keys).get(LEADER, ("", 0))[0]

    @property
    def sync(self) -> tuple[str, frozenset[str]]:
        """The primary of Patroni's record, and its synchronous replicas."""
        record = json.loads(dict(self.keys)[SYNC][0])
        return record["leader"], frozenset(filter(None, (record["sync_standby"] or "").split(",")))

    def connects(self, one: str, other: str) -> bool:
        return frozenset((one, other)) not in self.cuts

    def with_server(self, server: Server) -> Cluster:
        return self._replace(servers=tuple(server if s.name == server.name else s for s in self.servers))

    def put(self, key: str, value: str) -> Cluster:
        etcd = Etcd(dict(self.keys), self.revision)
        etcd.put(key, value)
        return self._with(etcd)

    def without(self, key: str) -> Cluster:
        return self._replace(keys=tuple(entry for entry in self.keys if entry[0] != key))

    def put_sync(self, leader: str, replicas: Iterable[str]) -> Cluster:
        return self.put(SYNC, json.dumps({"leader": leader, "sync_standby": ",".join(sorted(replicas)) or None}))

    def _with(self, etcd: Etcd) -> Cluster:
        return self._replace(keys=tuple(sorted(etcd.keys.items())), revision=etcd.revision)

    def _with_plain_votes(self, revision: int) -> Cluster:
        """Nothing looks at a vote's revision: clusters that differ in it alone are the same."""
        keys = tuple((key, (value, 0) if key.startswith(VOTES) else (value, own)) for key, (value, own) in self.keys)
        return self._replace(keys=keys, revision=revision)

    def ask_etcd(self, words: tuple[str, ...]) -> tuple[str, Cluster]:
        etcd = Etcd(dict(self.keys), self.revision)
        path, request = words
        answer = json.dumps(etcd.call(path, **json.loads(request)))
        return answer, self._with(etcd)._with_plain_votes(self.revision)


def cluster_of_three(budget: Budget, cuts: Iterable[tuple[str, str]] = ()) -> Cluster:
    """`db1` is the primary."""
    replicas = frozenset(NAMES[1:])
    servers = (Server(NAMES[0], confirming=replicas), *(Server(name, follows=NAMES[0]) for name in NAMES[1:]))
    whole = Cluster(servers, (), 0, budget, NAMES[0], frozenset(map(frozenset, cuts)))
    return whole.put(LEADER, NAMES[0]).put_sync(NAMES[0], replicas)


Event = tuple[str, Cluster]


def events(cluster: Cluster) -> Iterator[Event]:
    """What can happen next, in words, and the cluster afterwards."""
    is_checking = any(server.check is not None for server in cluster.servers)
    if cluster.revision >= cluster.budget.revision and not is_checking:
        return
    yield from _faults(cluster)
    for server in cluster.servers:
        yield from _program(cluster, server)
        if server.is_primary:
            yield from _primary(cluster, server)
        else:
            yield from _replica(cluster, server)


def _faults(cluster: Cluster) -> Iterator[Event]:
    budget = cluster.budget
    for link in LINKS:
        words = " and ".join(sorted(link))
        if link in cluster.cuts and budget.repairs:
            less = budget._replace(repairs=budget.repairs - 1)
            yield f"{words} reach each other again", cluster._replace(cuts=cluster.cuts - {link}, budget=less)
        if link not in cluster.cuts and budget.cuts:
            less = budget._replace(cuts=budget.cuts - 1)
            yield f"{words} no longer reach each other", cluster._replace(cuts=cluster.cuts | {link}, budget=less)
    for server in cluster.servers:
        if server.follows and budget.reboots:
            less = budget._replace(reboots=budget.reboots - 1)
            boot = Run(server.name, "", server.follows, after_boot=True)
            rebooted = server._replace(runs=False, fenced="", run=boot, is_candidate=False, check=None)
            yield f"{server.name} reboots", cluster.with_server(rebooted)._replace(budget=less)


def _program(cluster: Cluster, server: Server) -> Iterator[Event]:
    run = server.run
    if run is None:
        is_silent = server.follows and not _answers(cluster, server, server.follows)
        if not (server.fenced or is_silent):
            return
        run = Run(server.name, server.fenced, server.follows)
    call = next_call_of(run)
    assert call
    answer, after = _answer(cluster, server, call)
    if run.after_boot and answer == NO_ETCD:
        return
    run = run._replace(answers=(*run.answers, answer))
    going_on = after.server(server.name)._replace(run=run if next_call_of(run) else None)
    yield f"{server.name}: {call.name} {' '.join(call.words).strip()}: {answer}", after.with_server(going_on)


@cache
def next_call_of(run: Run) -> Call | None:
    return next_call(run, NAMES)


def _answers(cluster: Cluster, server: Server, other: str) -> bool:
    return cluster.connects(server.name, other) and cluster.server(other).runs


def _answer(cluster: Cluster, server: Server, call: Call) -> tuple[str, Cluster]:
    if call.name == "etcd":
        return cluster.ask_etcd(call.words) if cluster.connects(server.name, ETCD) else (NO_ETCD, cluster)
    if call.name == "answers":
        return "yes" if any(_answers(cluster, server, name) for name in call.words) else "", cluster
    if call.name == "fence":
        return "", cluster.with_server(server._replace(fenced=call.words[0]))
    if call.name == "unfence":
        return "", cluster.with_server(server._replace(fenced=""))
    return server.follows if call.name == "follows" else "", cluster


def _primary(cluster: Cluster, server: Server) -> Iterator[Event]:
    name, budget = server.name, cluster.budget
    if budget.commits:
        less = budget._replace(commits=budget.commits - 1)
        more = server._replace(commits=server.commits | 1 << less.commits)
        yield f"a client commits on {name}", cluster.with_server(more)._replace(budget=less)
    if not cluster.connects(name, ETCD):
        yield f"{name} cannot renew its lease and stops", cluster.with_server(server._replace(runs=False))
    elif not cluster.leader:
        yield f"{name} takes the lease again", _election_ended(cluster).put(LEADER, name)
    elif cluster.leader != name:
        yield f"{name} learns of {cluster.leader}", cluster.with_server(_following(cluster, server, cluster.leader))
    else:
        yield from _synchronous_replicas(cluster, server)


def _election_ended(cluster: Cluster) -> Cluster:
    """Candidates fail to get the leader key, and compare themselves anew in the next election."""
    if cluster.budget.stalls:
        return cluster
    return cluster._replace(servers=tuple(server._replace(is_candidate=False) for server in cluster.servers))


def _synchronous_replicas(cluster: Cluster, server: Server) -> Iterator[Event]:
    """Patroni's record always names at least those that may confirm a commit."""
    name, (_, recorded) = server.name, cluster.sync
    streaming = frozenset(s.name for s in cluster.servers if _streams(cluster, s, name))
    ready = frozenset(other for other in streaming if cluster.server(other).commits == server.commits)
    if server.confirming == ANY:
        if ready:
            chosen = cluster.with_server(server._replace(confirming=ready))
            yield f"{name} has synchronous replicas", chosen.put_sync(name, ready)
    elif recorded != server.confirming:
        if server.confirming <= ready:
            yield f"{name} records its replicas", cluster.put_sync(name, server.confirming)
    elif (left := server.confirming & streaming) and left != server.confirming:
        yield f"{name} goes on without a replica", cluster.with_server(server._replace(confirming=left))


def _streams(cluster: Cluster, replica: Server, primary: str) -> bool:
    return replica.follows == primary != replica.fenced and replica.runs and cluster.connects(replica.name, primary)


def _replica(cluster: Cluster, server: Server) -> Iterator[Event]:
    name = server.name
    if server.run and server.run.after_boot:
        return  # Patroni starts later.
    primary = cluster.server(server.follows) if server.follows else None
    if primary and primary.is_primary and _streams(cluster, server, primary.name):
        yield from _receive(cluster, server, primary)
    if server.check is not None:
        yield from _check(cluster, server, server.check)
        return
    if not cluster.connects(name, ETCD):
        return
    if cluster.leader == name:
        # It stopped, and its lease ends.
        yield f"the lease of {name} ends", cluster.without(LEADER)
    elif cluster.leader:
        if (cluster.leader, True) != (server.follows, server.runs):
            yield f"{name} follows {cluster.leader}", cluster.with_server(_following(cluster, server, cluster.leader))
    else:
        yield from _election(cluster, server)


def _receive(cluster: Cluster, server: Server, primary: Server) -> Iterator[Event]:
    received = cluster.with_server(server._replace(commits=primary.commits))
    if server.name in primary.confirming:
        received = received._replace(acknowledged=cluster.acknowledged | primary.commits)
    if received != cluster:
        yield f"{server.name} receives all of {primary.name}", received


def _following(cluster: Cluster, server: Server, primary: str) -> Server:
    """pg_rewind takes away what the new primary does not have."""
    commits = server.commits & cluster.server(primary).commits
    return Server(server.name, follows=primary, commits=commits, fenced=server.fenced, run=server.run)


def _election(cluster: Cluster, server: Server) -> Iterator[Event]:
    former, replicas = cluster.sync
    if server.is_candidate:
        elected = cluster.with_server(server._replace(is_candidate=False, check=()))
        yield from _leader_key_taken(elected.put(LEADER, server.name), server.name)
    elif server.name == former or (server.name in replicas and _is_ahead(cluster, server, replicas)):
        yield f"{server.name} is a candidate", cluster.with_server(server._replace(is_candidate=True))


def _promoted(cluster: Cluster, name: str) -> Cluster:
    primary = cluster.server(name)._replace(follows="", runs=True, confirming=ANY, check=None)
    return cluster.with_server(primary).put_sync(name, ())._replace(newest=name)


def _leader_key_taken(cluster: Cluster, name: str) -> Iterator[Event]:
    if not cluster.budget.checks:
        yield f"{name} is promoted", _promoted(cluster, name)
        return
    if cluster.budget.slow_checks:
        yield f"{name} takes the leader key", cluster
        return
    while next_step(name, answers := cluster.server(name).check or (), NAMES) not in (PROMOTE, REFUSE):
        ((_, cluster),) = _check(cluster, cluster.server(name), answers)
    yield from _check(cluster, cluster.server(name), answers)


def _check(cluster: Cluster, server: Server, answers: tuple[str, ...]) -> Iterator[Event]:
    name, step = server.name, next_step(server.name, answers, NAMES)
    if step == REFUSE:
        yield f"{name} is refused", cluster.with_server(server._replace(check=None)).without(LEADER)
    elif step == PROMOTE:
        promoted = _promoted(cluster, name)
        if not cluster.leader:
            yield f"{name} resumes, and takes the free leader key as a primary", promoted.put(LEADER, name)
        elif cluster.leader == name:
            yield f"{name} is promoted", promoted
            if cluster.budget.freezes:
                yield f"{name} freezes, and its lease ends", cluster.without(LEADER)
    else:
        answer = _keys(cluster, server) if step.name == "keys" else _position(cluster, server, step.words[0])
        going_on = server._replace(check=(*answers, answer))
        yield f"{name} checks: {step.name} {' '.join(step.words)}: {answer}", cluster.with_server(going_on)


def _keys(cluster: Cluster, server: Server) -> str:
    """Any one replica confirms a commit, so Patroni's quorum is all others."""
    leader, replicas = cluster.sync
    sync = {"leader": leader, "sync_standby": ",".join(sorted(replicas)), "quorum": max(0, len(replicas) - 1)}
    return json.dumps([cluster.leader, json.dumps(sync)]) if cluster.connects(server.name, ETCD) else ""


def _position(cluster: Cluster, server: Server, name: str) -> str:
    other = cluster.server(name)
    is_heard = other.follows and name != server.fenced and _answers(cluster, server, name)
    return str(other.commits.bit_count()) if is_heard or name == server.name else ""


def _is_ahead(cluster: Cluster, server: Server, replicas: frozenset[str]) -> bool:
    """Of all other synchronous replicas. With one missing, that one may have confirmed a commit alone."""
    others = [cluster.server(name) for name in replicas - {server.name}]
    return all(cluster.connects(server.name, other.name) and not other.commits & ~server.commits for other in others)
