"""The part of a planned takeover that happens on the site that has served. Until its end, it can be called off."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from functools import partial

from colonnade.apply.drain.status import read_planned_outage
from colonnade.components.patroni.api import rest_check, start_command
from colonnade.components.pgbackrest.api import FOLLOW, ROOT
from colonnade.components.shared.postgres.psql import psql
from colonnade.components.uploads.api import uploads_unit
from colonnade.errors import UserError
from colonnade.model.scripts import shell_script
from colonnade.model.site import Role, apps_with_uploads
from colonnade.onhost.lib.standby_paths import DISPENSABLE
from colonnade.onhost.lib.unit_names import AppUnit
from colonnade.onhost.lib.wal import parse_position, timeline_of
from colonnade.operations.database_servers import find_primary, last_primary, primary_by_files
from colonnade.operations.detached import require_no_detached
from colonnade.operations.maintenance import pause_apps, paused_apps, resume
from colonnade.operations.restore.replace_database import STOP
from colonnade.operations.serving_site import require_partner
from colonnade.operations.standby.caches import cache_primaries, copy_caches
from colonnade.operations.standby.following import Pace, await_followers, lacks_wal
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.operations.standby.situation import Stage
from colonnade.operations.standby.upgrade import discard_conversion
from colonnade.remote.waiting import Wait, wait_for_all

# Seconds for the requests in flight. Visitors wait meanwhile, so streams and WebSockets do not get the app's `drain`.
IN_FLIGHT = 3
UNMOUNT = 1
HEAD_START = 30


async def require_ready(old: SiteServers, new: SiteServers) -> None:
    """Raises UserError for what would stop a handover half-way, or what the new site would silently undo."""
    planned = await read_planned_outage(old.layout, old.fleet)
    if resting := sorted({*planned.maintenance, *await paused_apps(old.site, old.fleet)}):
        hint = f"end the maintenance {require_partner(new.session).option}"
        raise UserError(old.site.name, f"{resting[0]} is in maintenance; nothing was changed", hint)
    danger = "which a take-over would end; nothing was changed"
    await require_no_detached(old.site, old.fleet, old.with_role(Role.APP), danger)
    await asyncio.gather(cache_primaries(old), cache_primaries(new))


async def read_systems(old: SiteServers) -> list[str]:
    """Returns the system identifier of the database on each server, which need not run."""
    postgres = old.layout.postgres
    question = f"LC_ALL=C {postgres.bin}/pg_controldata {postgres.data} | grep '^Database system identifier'"
    return [line.decode().split()[-1] for line in (await old.databases.require(question, "has no database")).values()]


async def wind_down(old: SiteServers, new: SiteServers) -> None:
    """Lets tasks finish and the followers catch up. That takes long, so it happens while visitors are still served."""
    await catch_up(old, new)
    await old.mark_stage(Stage.HANDS_OVER)
    if any(app.processes or app.jobs for app in old.site.apps):
        await pause_apps(old.app_servers, old.session.log, finish_jobs=True)
        await catch_up(old, new)


async def catch_up(old: SiteServers, new: SiteServers) -> None:
    """Brings a checkpoint to the followers, so that neither the last shutdown nor the promotion has much to write."""
    with old.waiting("its last commits to reach the bucket"):
        primary, problem = await find_primary(old.session, old.fleet), "the last commits cannot be archived"
        await primary.require(psql("postgres"), "cannot write a checkpoint", b"CHECKPOINT")
        timeline, position = (await primary.require(f"{ROOT}/archive", problem, hint="colonnade status")).split()
    lacks = partial(lacks_wal, timeline_of(timeline.decode()), parse_position(position.decode()))
    await await_followers(new, old.site.name, lacks, pace=Pace(f"the database to catch up with {old.site.name}"))
    with new.waiting("the database to write to its disk"):
        await new.databases.require(f"{FOLLOW} checkpoint", "cannot write a restart point")


async def stop_serving(old: SiteServers, new: SiteServers) -> None:
    """Stops the old site, and returns once the new site has every commit and every key of Valkey."""
    await new.route("hold")
    await old.run_role("mark")
    new.session.log("visitors get the maintenance page")
    workers = " ".join(AppUnit(app.name, instance="*").service for app in old.site.apps)
    await _stop_units(old, workers, IN_FLIGHT)
    # What the apps have written is in the bucket. A mount would wait for each file that nginx still has open.
    if mounts := " ".join(map(uploads_unit, apps_with_uploads(old.site))):
        await _stop_units(old, mounts, UNMOUNT)
    await wait_for_all([copy_caches(old, new), _move_database(old, new)])


async def _stop_units(old: SiteServers, units: str, seconds: int) -> None:
    script = shell_script("operations/standby", "stop-units", UNITS=units, SECONDS_LEFT=seconds)
    await old.fleet.require(script, "the apps do not stop", old.with_role(Role.APP))


async def _move_database(old: SiteServers, new: SiteServers) -> None:
    """Stops the old site's databases, the primary last, and waits until the new site has replayed every commit."""
    databases, problem = old.databases, "the database does not stop"
    # Replicas first, or one of them would become the primary.
    primary = await primary_by_files(old.layout.postgres, databases)
    await databases.require(STOP, problem, [name for name in databases.remotes if name != primary])
    answers = await databases.require(f"{STOP} && {FOLLOW} last-wal", "the last commits cannot be archived")
    # A server that was the primary before a failover may never have learnt of it.
    if not (ends := [tuple(map(int, answer.split())) for answer in answers.values() if answer]):
        raise UserError(old.site.name, "no database server was the primary")
    timeline, position = max(ends)
    await await_followers(new, old.site.name, partial(lacks_wal, timeline, position))
    new.session.log(f"{new.site.name} has every commit of {old.site.name}")


async def release(old: SiteServers) -> None:
    """Stops the old site, and notes there that the new site has all its commits, so that `stand-by` exports nothing."""
    old.require_all()
    await old.run_role("stop")
    await old.databases.require(f"touch {DISPENSABLE}", "cannot note that it has handed all commits over")
    await old.mark_stage(None)


async def call_off(old: SiteServers, new: SiteServers) -> None:
    """Lets the site that has begun to hand over serve again. Servers of the other site may be missing."""
    with old.waiting("the database to start again"):
        await old.run_role("unmark")
        await _start_former_primary(old)
        await old.run_role("start")
        await find_primary(old.session, old.fleet)
        await old.route("serve")
        with suppress(UserError):
            await new.route("pass")
            await new.mark_stage(None)
    await resume(old.app_servers, old.session.log)
    await old.mark_stage(None)
    with suppress(UserError):
        await discard_conversion(new)


async def _start_former_primary(old: SiteServers) -> None:
    """Gives the former primary a head start in the election.

    The replicas have stopped before its last WAL, which the standby has. Their promotion would begin another history.
    """
    if not (name := await last_primary(old.layout.postgres, old.databases)):
        return
    remote, wait = old.databases.remotes[name], Wait(HEAD_START, 0.5)
    await remote.require(start_command(old.layout), "the database does not start")
    while (await remote.run(rest_check(old.layout, remote.server, "/leader"))).status and await wait.pause():
        pass
