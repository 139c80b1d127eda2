"""Carries out changes on servers, without a look at the rest of the site."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Iterable
from typing import Any

from colonnade.apply.new_servers.execute import copy_app_state
from colonnade.apply.send_program import send_program
from colonnade.errors import UserError
from colonnade.model.plan import PROGRAMS, RELEASE, Change
from colonnade.model.progress import Progress
from colonnade.model.site import Site
from colonnade.remote.agent import follow
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

# sshd allows ten commands on one connection (MaxSessions).
COPIES_FROM_ONE_SERVER = 4


async def apply_changes(site: Site, fleet: Fleet, changes: Iterable[Change], progress: Progress) -> None:
    """On all their servers at once. Once all have ended, the first error is raised."""
    for failure in (await try_changes(site, fleet, changes, progress)).values():
        raise failure


async def try_changes(site: Site, fleet: Fleet, changes: Iterable[Change], progress: Progress) -> dict[str, UserError]:
    """The same; returns the error of each server that failed."""
    changes_on: dict[str, list[Change]] = {}
    for change in changes:
        changes_on.setdefault(change.server, []).append(change)
    turns: dict[str, asyncio.Semaphore] = defaultdict(lambda: asyncio.Semaphore(COPIES_FROM_ONE_SERVER))

    async def apply_on_server(remote: Remote) -> None:
        server_changes = changes_on[remote.server.name]
        if server_changes[0].component == PROGRAMS:
            for change in server_changes:
                progress.begin(change.server, change.component)
                await send_program(remote, change)
                _report(progress, change)
        elif server_changes[0].component == RELEASE:
            for change in server_changes:
                async with turns[change.step["source"]]:
                    await copy_app_state(fleet, change)
                _report(progress, change)
        else:
            await _run_in_agent(site, remote, server_changes, progress)

    return (await fleet.run_on(apply_on_server, changes_on))[1]


async def _run_in_agent(site: Site, remote: Remote, changes: list[Change], progress: Progress) -> None:
    name = remote.server.name

    def on_answer(answer: dict[str, Any]) -> None:
        if "activity" in answer:
            progress.activity(name, answer["activity"])
        elif answer["ok"]:
            _report(progress, changes[answer["step"]])
        else:
            raise UserError(name, answer["problem"], "fix the cause and apply again", detail=answer["detail"])

    progress.begin(name, changes[0].component)
    steps = [dict(change.step) for change in changes]
    for step in steps:
        if "ready" in step:
            step["within"] = max(step["within"], site.access.timeout)
    await follow(remote, "apply", on_answer, steps=steps)


def _report(progress: Progress, change: Change) -> None:
    progress.step(change.server, f"{change.component} {change.action} {change.target}")
