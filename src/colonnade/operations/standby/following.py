"""Judges the followers of a standby, and waits until they have replayed enough."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from time import time

from colonnade.components.shared.standby_readings import BEHIND
from colonnade.errors import UserError
from colonnade.model.durations import describe_length
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.steps.follower import Follower
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.remote.waiting import Wait

# Seconds without any replayed WAL. An idle partner archives once a minute.
PATIENCE = 150.0
LOGS = "colonnade logs -u colonnade-follower"
DIVERGED = "has commits that a restore or a failover of {partner} has undone"

Lacks = Callable[[Follower], str]
"""Says what a follower has yet to do, or nothing."""


@dataclass(frozen=True)
class Pace:
    what: str = ""
    """What the wait's line says. Empty where the caller shows a line."""
    patience: float = PATIENCE
    every: float = 0.3


QUIET = Pace()


def lacks_recent_commit(partner: str, follower: Follower) -> str:
    """Returns why the follower is not up to date, or "" if it is."""
    if follower["site"] != partner:
        return f"has replayed no heartbeat of {partner}, which begins with an apply there"
    if (age := time() - follower["replayed"]) > BEHIND:
        return f"its last replayed commit is {describe_length(age)} old"
    return ""


def lacks_wal(timeline: int, position: int, follower: Follower) -> str:
    """Says how much WAL the follower lacks, or returns "".

    A follower on an earlier timeline may be beyond the position, and still lack the commits.
    """
    if follower["timeline"] >= timeline and follower["position"] >= position:
        return ""
    return f"lacks {format_size(max(0, position - follower['position']), 'MB')} of WAL on timeline {timeline}"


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
        raise UserError(name, DIVERGED.format(partner=partner), "colonnade stand-by")


async def await_followers(
    servers: SiteServers, partner: str, lacks: Lacks, hint: str = LOGS, pace: Pace = QUIET
) -> dict[str, Follower]:
    """Returns the followers once none lacks anything. Raises UserError if one has diverged, or does not get there."""

    def lacks_or_has_diverged(name: str, follower: Follower) -> str:
        _require_same_history(partner, name, follower)
        return lacks(follower)

    followers, problems = await watch_followers(servers, lacks_or_has_diverged, pace)
    for name, problem in problems.items():
        raise UserError(name, problem, hint)
    return followers


async def await_any_follower(servers: SiteServers, partner: str) -> dict[str, Follower]:
    """Returns the followers that answer in time, and warns of their faults. Raises UserError if none answers."""
    followers, problems = await watch_followers(servers, lambda name, follower: "", QUIET)
    for name, problem in problems.items():
        if not followers:
            raise UserError(name, problem, LOGS)
        servers.session.log(f"warning: {name}: {problem}")
    for name in (name for name, follower in followers.items() if follower["has_diverged"]):
        servers.session.log(f"warning: {name} {DIVERGED.format(partner=partner)}")
    return followers


async def watch_followers(
    servers: SiteServers, lacks: Callable[[str, Follower], str], pace: Pace
) -> tuple[dict[str, Follower], dict[str, str]]:
    """Waits until no follower lacks anything, for as long as they replay WAL.

    Returns the followers that answer, and what each database server still lacks.
    """
    wait = Wait(pace.patience, pace.every)
    with servers.waiting(pace.what) as waiting:
        while True:
            answers = await servers.followers(wake=True)
            followers = {name: follower for name, follower in answers.items() if follower}
            lacking = {
                name: lacks(name, answer) if answer else "its follower does not answer"
                for name, answer in answers.items()
            }
            problems = {name: problem for name, problem in lacking.items() if problem}
            # In steps of 64 MB, which an idle partner does not reach within the time limit.
            megabytes = {name: answer["position"] >> 26 << 6 for name, answer in followers.items()}
            if pace.what and megabytes:
                waiting.what = f"{pace.what} (at {min(megabytes.values())} MB of WAL)"
            if not problems or not await wait.pause({name: str(size) for name, size in megabytes.items()}):
                return followers, problems
