"""Numbers the changes of an app, also if the servers that had the last change are away: docs/design/releases.md.

The servers of the site's lock keep the last number. Each command reaches a majority, and two majorities share a server.
"""

from __future__ import annotations

from collections.abc import Collection

from colonnade.errors import UserError
from colonnade.onhost.lib.live_record import RELEASE
from colonnade.onhost.steps.change_number import raise_number
from colonnade.operations.deploy.record.fleet_state import AppState
from colonnade.operations.deploy.servers.server_steps import AppServers


def choose_number(proposed: int, stored: Collection[int]) -> int:
    """Returns the proposed number, unless the servers of the lock have given out that number or a higher number."""
    return max(proposed, max(stored, default=0) + 1)


def may_be_overruled(live_number: int, stored: Collection[int]) -> bool:
    """Returns whether a change has followed the live release's line. A server that is away may have it."""
    return max(stored, default=0) > live_number


def is_safe(*, voters: int, failed: int, answered: int, has_absentees: bool) -> bool:
    """Returns whether a change may go on. While all app servers answer, their own records have the last number."""
    return not (failed and has_absentees) or answered > voters // 2


async def take_number(servers: AppServers, state: AppState) -> int:
    """Returns a number above that of each earlier change, once the servers of the lock have stored it."""
    proposed = state.next_number
    number = choose_number(proposed, await _raise_on_voters(servers, proposed))
    if number > proposed:
        await _raise_on_voters(servers, number)
    return number


async def needs_new_line(servers: AppServers, state: AppState) -> bool:
    """Returns whether the release that runs on all reachable servers could lose against a server that is away."""
    if not servers.has_absentees:
        return False
    live_number = max(report.number for report in state.reports(RELEASE).values())
    return may_be_overruled(live_number, await _raise_on_voters(servers, 0))


async def _raise_on_voters(servers: AppServers, number: int) -> list[int]:
    """Returns the numbers that the servers of the lock had. Raises UserError if too few have taken part."""
    voters = servers.voters
    stored, errors = await servers.try_on(servers.fleet.reached(voters), raise_number, number)
    if not is_safe(voters=len(voters), failed=len(errors), answered=len(stored), has_absentees=servers.has_absentees):
        problem = "cannot store the number of this change, so an app server that is away could undo the change"
        detail = "\n".join(f"{error.where}: {error.problem}" for error in errors.values())
        raise UserError(" and ".join(errors), problem, "colonnade status", detail=detail)
    return list(stored.values())
