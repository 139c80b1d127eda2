"""Connects to an app's servers, as an operator, as a developer or with a deploy key."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterable, Sequence
from contextlib import asynccontextmanager, suppress

from colonnade.build.bundle import Bundle, build
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import server_lines
from colonnade.model.site import Role
from colonnade.observe.visitor_cas import visitor_cas
from colonnade.operations.database_servers import find_replica
from colonnade.operations.deploy.access.build_targets import build_targets
from colonnade.operations.deploy.access.deploy_key import GrantedKey, build_secret
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.servers.free_connections import free_connections
from colonnade.operations.deploy.servers.old_copies import naming_old_copies
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.session import Session
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import waiting_for

Deployer = Session | GrantedKey


def bundles(deployer: Deployer, apps: Iterable[App]) -> list[tuple[App, Bundle]]:
    """Builds a release of each app. Packages stay in the user's cache."""
    log, built = deployer.operator.log, []
    targets = build_targets(deployer.loaded) if isinstance(deployer, Session) else ()
    for app in apps:
        with waiting_for(server_lines(log), app.name, "the build"):
            if isinstance(deployer, GrantedKey):
                built.append((app, build(app, log, asyncio.run(deployer.targets(app)), secret=build_secret)))
            else:
                built.append((app, build(app, log, targets, secret=deployer.vault.value)))
    return built


@asynccontextmanager
async def open_apps(
    deployer: Deployer, verb: str, apps: Sequence[App], reachable: bool
) -> AsyncIterator[list[Releases]]:
    """Connects, locks the site, and gives the releases of each app. Without `reachable`, all servers must answer."""
    opened = deployer.open_apps(verb, apps) if isinstance(deployer, GrantedKey) else _as_operator(deployer, verb, apps)
    async with opened as all_servers, naming_old_copies(all_servers):
        for servers in all_servers:
            servers.require(reachable)
        log = deployer.operator.log
        yield [Releases(servers, visitor_cas(deployer.site, servers.layout.vault), log) for servers in all_servers]


@asynccontextmanager
async def _as_operator(session: Session, verb: str, apps: Sequence[App]) -> AsyncIterator[Sequence[AppServers]]:
    layout = session.layout()
    async with open_operation(session, verb) as fleet:
        for app in apps:
            await free_connections(layout, fleet, app, session.log)
        yield [AppServers(layout, fleet, app) for app in apps]


async def bucket_servers(deployer: Deployer, fleet: Fleet) -> list[Remote]:
    """Returns the database servers through which a release can be saved. Only an operator can ask for a replica."""
    if isinstance(deployer, Session):
        with suppress(UserError):
            return [await find_replica(deployer, fleet)]
    return [fleet.remotes[name] for name in reversed(fleet.reached(deployer.site.with_role(Role.DB)))]
