"""The next step of a recovery, from the state alone. Pure. So a run that was interrupted goes on where it was."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum

from colonnade.recover.state import Cluster, Member, State

# Seconds: longer than a lease of Patroni and the next check of `heal`, after which a failover is no longer under way.
SELF_HEALING = 35.0
STARTING = 120.0


class Action(StrEnum):
    START_ETCD = "start etcd"
    NEW_ETCD = "new etcd"
    START_PATRONI = "start Patroni"
    RESUME = "resume"
    PROMOTE = "promote"
    WITHOUT_REPLICA = "without replica"
    WITHOUT_MAJORITY = "without majority"
    FAIL = "fail"


@dataclass(frozen=True, slots=True)
class Step:
    action: Action
    servers: tuple[str, ...]
    finding: str
    plan: str
    """What `recover` would do; of FAIL, what the operator can."""
    risk: str = ""
    """What may be lost. A step with a risk needs all servers that do not answer to be declared lost."""
    after: float = 0.0
    """Seconds without progress in which the site may still heal by itself."""


def next_step(state: State, lost: frozenset[str]) -> Step | None:
    """None when the site takes writes."""
    return _etcd(state, lost) or _database(state, lost) or _other_tiers(state)


def _etcd(state: State, lost: frozenset[str]) -> Step | None:
    if any(voter.has_quorum for voter in state.voters):
        return None
    voters = [voter for voter in state.voters if voter.name not in lost]
    if not any(member.has_data for member in state.members):
        return _no_data()
    if not voters:
        return Step(Action.FAIL, (), "no server of etcd answers", "put new ones into the spec, and run colonnade apply")
    if stopped := tuple(voter.name for voter in voters if voter.has_data and not voter.is_started):
        return Step(Action.START_ETCD, stopped, f"etcd is stopped on {_list(stopped)}", "start it")
    keepers = [voter.name for voter in voters if voter.has_data]
    chosen = max(voters, key=lambda voter: (voter.has_data, voter.index)).name
    return Step(
        Action.NEW_ETCD,
        (chosen,),
        f"etcd has no majority: it needs {state.voters_needed} members, and has {_list(keepers) or 'none'}",
        f"make {chosen} its only member; other servers join when they start",
        "A lost server that returns finds itself removed, and its database follows the primary here. "
        "What only it has is lost then.",
        after=SELF_HEALING if len(keepers) >= state.voters_needed else 0,
    )


def _database(state: State, lost: frozenset[str]) -> Step | None:
    members = [member for member in state.members if member.name not in lost]
    primary = next((member for member in state.members if member.role == "primary"), None)
    # Without a primary, a blank server has nothing to copy.
    if stopped := tuple(m.name for m in members if not m.is_started and (m.has_data or primary)):
        return Step(Action.START_PATRONI, stopped, f"Patroni is stopped on {_list(stopped)}", "start it")
    keepers = [member for member in members if member.has_data]
    if not keepers:
        return _no_data()
    if state.cluster is None:
        return Step(Action.FAIL, (), "no database server reaches etcd", "colonnade logs -u patroni", after=STARTING)
    if primary:
        return _writes(primary, state.cluster, has_others=len(members) > 1)
    if state.cluster.is_paused:
        return Step(Action.RESUME, (keepers[0].name,), "Patroni is paused, and elects no primary", "resume it")
    if unknown := [member.name for member in keepers if not member.role]:
        finding = f"PostgreSQL does not run on {_list(unknown)}, which may have the newest commits"
        hint = f"colonnade logs -u patroni; to go on without it: colonnade recover --lost {unknown[0]}"
        return Step(Action.FAIL, tuple(unknown), finding, hint, after=STARTING)
    chosen = max(keepers, key=lambda member: (member.timeline, member.position))
    return Step(
        Action.PROMOTE,
        (chosen.name,),
        "the database has no primary, and Patroni promotes no replica",
        f"promote {chosen.name}, which has the most WAL of those that answer",
        _loss(chosen, {member.name for member in keepers}, state.cluster),
        after=SELF_HEALING,
    )


def _loss(chosen: Member, running: set[str], cluster: Cluster) -> str:
    if cluster.last_primary in running or len(cluster.confirming & running) > cluster.quorum:
        return "No acknowledged commit is lost."
    missing = max(0, cluster.position - chosen.position)
    seconds = f", and at most {chosen.silence} s of commits" if chosen.silence is not None else ""
    return (
        f"Acknowledged commits can be lost: {chosen.name} lacks {missing:,} bytes of the WAL that the last primary "
        f"has reported{seconds}."
    )


def _writes(primary: Member, cluster: Cluster, *, has_others: bool) -> Step | None:
    if primary.is_confirming or not cluster.is_strict:
        return None
    return Step(
        Action.WITHOUT_REPLICA,
        (primary.name,),
        f"writes hang: {primary.name} is the primary, and no replica confirms its commits",
        "let it commit alone, until a replica streams again",
        f"Until then, the loss of {primary.name} loses all commits that are not archived.",
        after=SELF_HEALING if has_others else 0,
    )


def _other_tiers(state: State) -> Step | None:
    if not state.outvoted:
        return None
    return Step(
        Action.WITHOUT_MAJORITY,
        state.outvoted,
        f"the load balancer or the cache on {_list(state.outvoted)} has too few other servers to serve",
        "let it serve without them, until an apply reaches all servers",
        "The cache can lose its last seconds of writes.",
    )


def _no_data() -> Step:
    hint = "bring back a database server; or, with a bucket: colonnade restore --from-nothing"
    return Step(Action.FAIL, (), "no server that answers has the database", hint)


def _list(names: list[str] | tuple[str, ...]) -> str:
    return " and ".join(names)
