"""Patroni's rule for an election, with which `before-promotion` repeats the count and `heal` explains a wait. Pure.

A commit is acknowledged when enough members have it, so the votes of a few members prove that the candidate has it too.
A member whose disk was reset has no vote: see stamps.py.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import NamedTuple

from colonnade.onhost.lib.https import Json

# A timeline, and the bytes of WAL that a member has received.
Position = tuple[int, int]


class Member(NamedTuple):
    position: Position
    is_reset: bool = False
    is_drained: bool = False


class Election(NamedTuple):
    last_primary: str = ""
    """Empty if commits have waited for no replica."""
    confirming: tuple[str, ...] = ()
    """The replicas that may have confirmed the last commits."""
    quorum: int = 0
    """So many of the last primary and those replicas may lack a commit."""
    is_strict: bool = False
    """A primary commits nothing without a replica."""

    @property
    def voters(self) -> tuple[str, ...]:
        """Returns the members that may have the last commits. The least likely to answer comes last."""
        return (*self.confirming, self.last_primary) if self.last_primary else ()


def read_election(sync: Json, config: Json) -> Election:
    """Returns what Patroni's keys /sync and /config say."""
    return Election(
        last_primary=sync.get("leader") or "",
        confirming=tuple(filter(None, (sync.get("sync_standby") or "").split(","))),
        quorum=int(sync.get("quorum") or 0),
        is_strict=bool(config.get("synchronous_mode") and config.get("synchronous_mode_strict")),
    )


def objection(election: Election, candidate: str, members: Mapping[str, Member]) -> str:
    """Returns why the candidate may lack an acknowledged commit, or nothing. `members` has those that run."""
    if members[candidate].is_reset:
        return "its disk was reset"
    ahead = [name for name, member in members.items() if member.position > members[candidate].position]
    if candidate == election.last_primary:
        # A replica would show a reset that is too recent for a stamp. Without a replica no commit succeeds anyway.
        is_proven = not ahead and (len(members) > 1 or not (election.is_strict and election.confirming))
    else:
        votes = [name for name in election.voters if name in members and not members[name].is_reset]
        is_proven = not election.voters or len(set(votes) - set(ahead)) > election.quorum
    if is_proven:
        return ""
    doubts = ahead or [name for name in election.voters if name not in members or members[name].is_reset]
    return f"{' and '.join(doubts)} may have commits that it lacks"


def reason_to_wait(election: Election, members: Mapping[str, Member], failsafe: Collection[str]) -> str:
    """Returns why no member can be elected, and which command ends that. Empty if a member of `failsafe` can."""
    if _has_winner(election, members, failsafe):
        return ""
    if _has_winner(election, {name: member._replace(is_drained=False) for name, member in members.items()}, failsafe):
        drained = [name for name, member in members.items() if member.is_drained]
        return f"the election waits for a drained server; try: colonnade undrain {drained[0]}"
    absent = [name for name in sorted(election.voters or failsafe) if name not in members]
    causes = [f"PostgreSQL does not run on {name}" for name in absent]
    causes += [f"the disk of {name} was reset" for name, member in members.items() if member.is_reset]
    command = " ".join(("colonnade recover", *(f"--lost {name}" for name in absent)))
    return "; ".join(("the election waits for a server with all commits", *causes, f"to go on without: {command}"))


def _has_winner(election: Election, members: Mapping[str, Member], failsafe: Collection[str]) -> bool:
    """Patroni does not count the vote of a drained member either."""
    voting = {name: member for name, member in members.items() if not member.is_drained}
    candidates = (name for name in voting if name in failsafe or not failsafe)
    return any(
        not objection(election, name, members if name == election.last_primary else voting) for name in candidates
    )
