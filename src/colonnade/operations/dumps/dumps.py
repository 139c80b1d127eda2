"""Moves an app's database in, from a dump or from a running database, and out to a file."""

from __future__ import annotations

import json
from functools import partial
from pathlib import Path
from time import perf_counter

from colonnade.components.nftables.api import NftablesOptions
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.site import Role, Site
from colonnade.operations.caches import EMPTIED, empty_cache
from colonnade.operations.database_servers import find_primary, find_replica
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.dumps.ask_database import old_database
from colonnade.operations.dumps.dump_export import export
from colonnade.operations.dumps.dump_import import Import, plan_import
from colonnade.operations.dumps.follow import copied, finish, follow
from colonnade.operations.dumps.follow_checks import left_behind, require_followable
from colonnade.operations.dumps.room import room_of
from colonnade.operations.dumps.sources import Source
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.session import Session
from colonnade.remote.fleet import Fleet, open_fleet

# What libpq says of the firewall's refusal, for IPv4 and for IPv6.
REFUSALS = ("failed: No route to host", "failed: Permission denied")


async def import_database(session: Session, app: App, source: Source, *, yes: bool = False) -> float:
    """Replaces the app's database all at once, and migrates it. Returns the seconds that it took."""
    planned = await plan_database_import(session, app, source)
    if not yes:
        session.log(f"Everything in the database of {app.name} is replaced by {source.name}, all at once.")
        session.log(EMPTIED)
        if source.variables:
            session.log("Stop the writes to it first: what is written there from now on stays there.")
        await session.operator.ask("Go on?")
    return await run_import(session, planned)


async def run_import(session: Session, planned: Import) -> float:
    """Loads the import on the primary, then migrates. Returns the seconds that both took."""
    started = perf_counter()
    async with open_operation(session, "db import") as fleet:
        empty = partial(empty_cache, session.site, fleet, planned.app)
        await planned.run(await find_primary(session, fleet), room_of(session, fleet), empty, session.log)
        session.log(f"loaded, {perf_counter() - started:.0f} s")
        await _migrate(session, fleet, planned.app)
    return perf_counter() - started


async def follow_database(session: Session, app: App, source: Source, *, yes: bool = False) -> str:
    """Begins to copy a running database. Returns how many tables are complete, like `3 of 12`."""
    planned = await plan_database_import(session, app, source)
    tables = await _check_old_database(session, source)
    if not yes:
        session.log(f"Everything in the database of {app.name} is replaced by {source.name}.")
        session.log(EMPTIED)
        await session.operator.ask("Go on?")
    async with open_operation(session, "db follow") as fleet:
        primary = await find_primary(session, fleet)
        empty = partial(empty_cache, session.site, fleet, app)
        await follow(primary, room_of(session, fleet), planned, tables, empty, session.log)
        return await copied(primary, app.name)


async def _check_old_database(session: Session, source: Source) -> str:
    """Warns of the rows that stay behind, and returns the tables to publish."""
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        primary = await find_primary(session, fleet)
        tables = await require_followable(primary, source)
        for warning in await left_behind(old_database(primary, source)):
            session.log(f"warning: {warning}")
    return tables


async def finish_following(session: Session, app: App, source: Source, *, yes: bool = False) -> float:
    """End `db follow`, once the writes to the old database have stopped. Returns the seconds that it took."""
    started = perf_counter()
    async with open_operation(session, "db follow") as fleet:
        await finish(await find_primary(session, fleet), app.name, source, session.operator, yes=yes)
        await _migrate(session, fleet, app)
    return perf_counter() - started


async def export_database(session: Session, app: App, target: Path) -> None:
    """Saves all that was committed before the call."""
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        try:
            primary = await find_primary(session, fleet)
        except UserError:
            # A replica that streams has a primary, even if this computer cannot reach that server.
            primary = None
        replica = await find_replica(session, fleet)
        await export(primary, replica, app.name, target, session.log)


async def plan_database_import(session: Session, app: App, source: Source) -> Import:
    """Check the source, and log warnings. This changes nothing."""
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        try:
            planned = await plan_import(await find_primary(session, fleet), app, source)
        except UserError as error:
            raise with_firewall_hint(error, session.site, source) from None
    for warning in planned.warnings:
        session.log(f"warning: {warning}")
    return planned


async def _migrate(session: Session, fleet: Fleet, app: App) -> None:
    """Run the live release's migration, since the data may be older than the release."""
    servers = AppServers(session.layout(), fleet, app)
    if servers.apps and (await servers.survey()).live:
        await Releases(servers, session.visitor_cas, session.log).migrate()


def with_firewall_hint(error: UserError, site: Site, source: Source) -> UserError:
    """Returns an error that names the line for the spec, if the firewall may be the cause. Otherwise the same error."""
    port = dict(source.variables).get("PGPORT")
    if not port or not any(refusal in error.detail for refusal in REFUSALS):
        return error
    egress, rule = site.option(NftablesOptions).egress, f"{port}/tcp"
    if rule in egress:
        hint = "colonnade apply, if egress in [firewall] is new; otherwise check the address and the firewall there"
        return UserError(error.where, "cannot be reached; nothing was changed", hint, detail=error.detail)
    problem = f"the site's firewall lets no server connect to port {port} outside the site; nothing was changed"
    hint = f"write egress = {json.dumps([*egress, rule])} in [firewall], then colonnade apply"
    return UserError(error.where, problem, hint)
