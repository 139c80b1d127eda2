"""Judges the followers of a standby, and waits until they have replayed enough."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from time import time

from colonnade.components.shared.standby_readings import BEHIND
from colonnade.errors import UserError
from colonnade.model.durations import describe_length
from colonnade.model.progress import server_lines
from colonnade.onhost.follower import Follower
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.remote.waiting import Wait

# Seconds without any replayed WAL. An idle partner archives once a minute.
PATIENCE = 150.0
LOGS = "colonnade logs -u colonnade-follower"

Lacks = Callable[[Follower], str]
"""Says what a follower has yet to do, or nothing."""


def lacks_recent_commit(partner: str, follower: Follower) -> str:
    if follower["site"] != partner:
        return f"has replayed no heartbeat of {partner}, which begins with an apply there"
    if (age := time() - follower["replayed"]) > BEHIND:
        return f"its last replayed commit is {describe_length(age)} old"
    return ""


def lacks_wal(timeline: int, position: int, follower: Follower) -> str:
    """A follower on an earlier timeline may be beyond the position, and still lack the commits."""
    if follower["timeline"] >= timeline and follower["position"] >= position:
        return ""
    return f"lacks {max(0, position - follower['position']) / 1e6:,.0f} MB of WAL on timeline {timeline}"


def require_following(partner: str, followers: Mapping[str, Follower | None]) -> dict[str, Follower]:
    """Returns the followers. Raises UserError if a database server has none that could take over."""
    for name, follower in followers.items():
        if follower is None:
            raise UserError(name, f"does not follow {partner}; nothing was changed", "colonnade status")
        _require_same_history(partner, name, follower)
    return {name: follower for name, follower in followers.items() if follower}


def require_same_database(partner: str, followers: Mapping[str, Follower], systems: Collection[str]) -> None:
    """Raises UserError unless the followers have the system identifier of each of the partner's servers."""
    for name, follower in followers.items():
        if set(systems) != {follower["system"]}:
            problem = f"follows a database that a restore of {partner} has replaced; nothing was changed"
            raise UserError(name, problem, "colonnade stand-by")


def _require_same_history(partner: str, name: str, follower: Follower) -> None:
    if follower["has_diverged"]:
        raise UserError(name, f"has commits that a restore or a failover of {partner} has undone", "colonnade stand-by")


async def await_followers(
    servers: SiteServers, partner: str, lacks: Lacks, hint: str = LOGS, every: float = 0.3
) -> dict[str, Follower]:
    """Returns the followers once none lacks anything. The wait goes on for as long as they replay WAL."""
    wait = Wait(PATIENCE, every, server_lines(servers.session.log))
    while True:
        answers = await servers.followers(wake=True)
        followers = {name: follower for name, follower in answers.items() if follower}
        for name, follower in followers.items():
            _require_same_history(partner, name, follower)
        problems = {name: lacks(own) if own else "its follower does not answer" for name, own in answers.items()}
        if not (behind := [name for name, problem in problems.items() if problem]):
            return followers
        # In steps of 64 MB, which an idle partner does not reach within the time limit.
        progress = {name: f"replays WAL, at {own['position'] >> 26 << 6} MB" for name, own in followers.items()}
        await wait.pause_or_raise(UserError(behind[0], problems[behind[0]], hint), progress)
