"""The next step of a recovery, from the state alone. Pure. So a run that was interrupted goes on where it was."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum

from colonnade.operations.recover.state import Cluster, Member, State, Voter

# Seconds: longer than a lease of Patroni and the next check of `heal`, after which a failover is no longer under way.
SELF_HEALING = 35.0
STARTING = 120.0


class Action(StrEnum):
    START_ETCD = "start etcd"
    NEW_ETCD = "new etcd"
    REJOIN_ETCD = "rejoin etcd"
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
    survivors: tuple[str, ...] = ()
    """This step promotes one of these database servers. Their WAL and the archive decide which, and what is lost."""
    has_all_commits: bool = False
    """It is certain that one of the survivors has every acknowledged commit."""


def next_step(state: State, lost: frozenset[str]) -> Step | None:
    """Returns None when the site takes writes, and all members of etcd hold the same data."""
    return _etcd(state, lost) or _database(state, lost) or _other_tiers(state) or _etcd_members(state, lost)


def foreseen_steps(step: Step, state: State, lost: frozenset[str]) -> list[Step]:
    """Return the steps that must follow a step with a risk, so that one question can cover all of them."""
    members = [member.name for member in state.members if member.name not in lost]
    steps = []
    if step.survivors and len(members) == 1 < state.members_in_spec:
        steps.append(_without_replica(members[0], 0))
    if step.risk and step.action is not Action.WITHOUT_MAJORITY and (last := _other_tiers(state)):
        steps.append(last)
    return steps


def _etcd(state: State, lost: frozenset[str]) -> Step | None:
    """Returns the next step towards a quorum of etcd, or None if etcd has one."""
    if any(voter.has_quorum for voter in state.voters):
        return None
    voters = [voter for voter in state.voters if voter.name not in lost]
    if not (survivors := _survivors(state, lost)):
        return _no_data()
    if not voters:
        return Step(Action.FAIL, (), "no server of etcd answers", "put new ones into the spec, and run colonnade apply")
    if stopped := tuple(voter.name for voter in voters if voter.has_data and not voter.is_started):
        return _start_etcd(stopped)
    keepers = [voter.name for voter in voters if voter.has_data]
    chosen = max(voters, key=lambda voter: (voter.has_data, voter.index)).name
    # Without etcd, a primary goes on only while it reaches all replicas.
    is_serving = len(survivors) == state.members_in_spec and any(member.role == "primary" for member in survivors)
    return Step(
        Action.NEW_ETCD,
        (chosen,),
        f"etcd has no majority: it needs {state.voters_needed} members, and has {_list(keepers) or 'none'}",
        f"make {chosen} the only member of etcd; other servers join when they start",
        ("The database still takes writes, and stops until that is done. " if is_serving else "")
        + "A lost server that returns becomes a replica, and what only it has is erased.",
        after=SELF_HEALING if len(keepers) >= state.voters_needed else 0,
        survivors=tuple(member.name for member in survivors),
        # The keys of a minority prove nothing: the others may have gone on for a week without it.
        has_all_commits=is_serving,
    )


def _survivors(state: State, lost: frozenset[str]) -> list[Member]:
    return [member for member in state.members if member.has_data and member.name not in lost]


def _start_etcd(names: tuple[str, ...]) -> Step:
    return Step(Action.START_ETCD, names, f"etcd is stopped on {_list(names)}", "start it")


def _database(state: State, lost: frozenset[str]) -> Step | None:
    """Returns the next step towards a primary that takes writes, or None if there is such a primary."""
    members = [member for member in state.members if member.name not in lost]
    primary = next((member for member in state.members if member.role == "primary"), None)
    survivors = _survivors(state, lost)
    if not primary and (step := _before_election(state, survivors)):
        return step
    # Without a primary, a blank server has nothing to copy.
    if stopped := tuple(m.name for m in members if not m.is_started and (m.has_data or primary)):
        return Step(Action.START_PATRONI, stopped, f"Patroni is stopped on {_list(stopped)}", "start it")
    if not survivors:
        return _no_data()
    if state.cluster is None:
        return Step(Action.FAIL, (), "no database server reaches etcd", "colonnade logs -u patroni", after=STARTING)
    if primary:
        return _writes(primary, state.cluster, has_others=len(members) > 1)
    if state.cluster.is_paused:
        return Step(Action.RESUME, (survivors[0].name,), "Patroni is paused, and elects no primary", "resume it")
    if unknown := [member.name for member in survivors if not member.role]:
        finding = f"PostgreSQL does not run on {_list(unknown)}, which may have the newest commits"
        hint = f"colonnade logs -u patroni; to go on without it: colonnade recover --lost {unknown[0]}"
        return Step(Action.FAIL, tuple(unknown), finding, hint, after=STARTING)
    return _promote(state, survivors, "the database has no primary, and Patroni promotes no replica", SELF_HEALING)


def _before_election(state: State, survivors: list[Member]) -> Step | None:
    """Returns a promotion if Patroni must not simply be started or resumed: it would elect without the archive."""
    if any(member.is_held for member in survivors):
        return _promote(state, survivors, "an earlier recovery has not finished", 0)
    if not survivors or state.cluster is None:
        return None
    is_idle = state.cluster.is_paused or not all(member.is_started for member in survivors)
    if is_idle and len(survivors) < state.members_in_spec and not _has_all_commits(state, survivors):
        finding = (
            "the database has no primary, Patroni is stopped or paused, and a missing server may have newer commits"
        )
        return _promote(state, survivors, finding, 0)
    return None


def _promote(state: State, survivors: list[Member], finding: str, after: float) -> Step:
    """Returns the step that promotes one of the survivors."""
    names = tuple(member.name for member in survivors)
    risk = "The other database servers become its replicas."
    has_all = _has_all_commits(state, survivors)
    return Step(Action.PROMOTE, names, finding, "", risk, after, survivors=names, has_all_commits=has_all)


def _has_all_commits(state: State, survivors: list[Member]) -> bool:
    """Returns whether Patroni's list of the replicas that have confirmed commits proves that a survivor has them all.

    A survivor whose disk may have been reset does not count.
    """
    cluster = state.cluster
    if cluster is None or state.hashes.divergent:
        return False
    names = {member.name for member in survivors if member.has_current_disk}
    return cluster.last_primary in names or len(cluster.confirming & names) > cluster.quorum


def _writes(primary: Member, cluster: Cluster, *, has_others: bool) -> Step | None:
    """Returns the step that lets the primary commit alone if its writes hang, or else None."""
    if primary.is_confirming or not cluster.is_strict:
        return None
    return _without_replica(primary.name, SELF_HEALING if has_others else 0)


def _without_replica(primary: str, after: float) -> Step:
    """Returns the step that lets the primary commit without a replica."""
    return Step(
        Action.WITHOUT_REPLICA,
        (primary,),
        f"writes hang: {primary} is the primary, and no replica confirms its commits",
        f"let {primary} commit alone, until a replica streams again",
        f"Until then, the loss of {primary} loses all commits that are not archived.",
        after=after,
    )


def _other_tiers(state: State) -> Step | None:
    """Returns the step that lets load balancers and caches serve without a majority, or None if none needs it."""
    if not state.outvoted:
        return None
    return Step(
        Action.WITHOUT_MAJORITY,
        state.outvoted,
        f"the load balancer or the cache on {_list(state.outvoted)} has too few other servers to serve",
        f"let {_list(state.outvoted)} serve without the lost servers, until an apply reaches all servers",
        "The cache can lose its last seconds of writes.",
    )


def _etcd_members(state: State, lost: frozenset[str]) -> Step | None:
    """Returns the next step towards members of etcd that all run and have the same data, or None."""
    voters, hashes = [voter for voter in state.voters if voter.name not in lost], state.hashes
    if stopped := tuple(voter.name for voter in voters if not voter.is_started):
        return _start_etcd(stopped)
    if silent := [voter for voter in voters if voter.has_data and voter.name not in hashes.compared]:
        return _unjoined_members(state, silent)
    if not hashes.divergent:
        return None
    if len(hashes.compared) <= state.voters_needed:
        hint = "bring the missing member of etcd back, or replace it; then run the command again"
        return Step(Action.FAIL, hashes.divergent, f"{hashes.finding}, and has no member to spare for a repair", hint)
    name = hashes.divergent[0]
    return _rejoin(name, hashes.finding, 0)


def _unjoined_members(state: State, silent: list[Voter]) -> Step:
    """Returns the step for members of etcd that run, but answer no request.

    A member that hears the leader and still does not join has entries that the others have lost with a reset disk.
    """
    stuck = [voter.name for voter in silent if voter.hears_leader and not voter.has_quorum]
    others_suffice = len(state.hashes.compared) >= state.voters_needed and not state.hashes.divergent
    if stuck and others_suffice:
        return _rejoin(stuck[0], f"etcd on {stuck[0]} hears the leader, but does not follow it", STARTING)
    names = tuple(voter.name for voter in silent)
    finding = f"etcd on {_list(names)} has not joined the other members, so its data cannot be compared"
    return Step(Action.FAIL, names, finding, "colonnade logs -u etcd", after=STARTING)


def _rejoin(name: str, finding: str, after: float) -> Step:
    return Step(Action.REJOIN_ETCD, (name,), finding, f"have {name} join etcd anew, while the site serves", after=after)


def _no_data() -> Step:
    hint = "bring back a database server; or, with a bucket: colonnade restore --from-nothing"
    return Step(Action.FAIL, (), "no server that answers has the database", hint)


def _list(names: list[str] | tuple[str, ...]) -> str:
    return " and ".join(names)
