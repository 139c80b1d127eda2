"""Every way to the database that a drill uses."""

from __future__ import annotations

import asyncio
import tempfile
from collections.abc import AsyncIterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path

from colonnade.components.patroni.api import POSTGRES_PORT
from colonnade.components.shared.postgres.clients import PORTS, Client
from colonnade.components.shared.postgres.paths import SOCKETS
from colonnade.components.valkey.api import purpose
from colonnade.drill.sql.driver import Connection, connect
from colonnade.drill.sql.relay import PORT, SqlRelay, open_relay
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.site import Role, Server
from colonnade.onhost.lib.time_limit import wait_at_most

# All servers at once; more than a login's own limit, so that it is the login that says why.
REACH_SECONDS = 15.0


@dataclass(frozen=True)
class Route:
    """How one database is reached by way of one server."""

    relay: SqlRelay
    user: str
    database: str
    password: str = field(default="", repr=False)

    @property
    def server(self) -> str:
        return self.relay.server.name

    async def connect(self) -> Connection:
        """Opens a new connection to the database. Raises one of driver.ERRORS."""
        return await connect(self.relay.folder, PORT, self.user, self.database, self.password)


@dataclass(frozen=True)
class Routes:
    """By server name, in the order of the spec."""

    apps: Mapping[str, Route]
    """As the app: by PgBouncer on each app server, to whichever database server is the primary."""
    databases: Mapping[str, Route]
    """As `postgres`: by each database server's own socket, to that server and no other."""
    caches: Mapping[str, Route] = field(default_factory=dict)
    """As the app: by the local proxy on each app server, to Valkey's primary."""

    def disconnect(self, server: str) -> None:
        """Drops the routes through a server that is about to be lost. Their clients give up at once, and pause."""
        for relay in self._relays_on(server):
            relay.disconnect()

    def reconnect(self, server: str) -> None:
        """Lets clients use the routes through the server again, as soon as it can be reached."""
        for relay in self._relays_on(server):
            relay.reconnect()

    @property
    def up(self) -> list[Route]:
        """Returns the routes through the app servers that can be reached now."""
        return [route for route in self.apps.values() if route.relay.up.is_set()]

    def _relays_on(self, server: str) -> list[SqlRelay]:
        return [routes[server].relay for routes in (self.apps, self.databases, self.caches) if server in routes]


@asynccontextmanager
async def open_routes(layout: Layout, app: App) -> AsyncIterator[Routes]:
    """Relays on all app and database servers. UserError when no app server can be reached."""
    async with AsyncExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="colonnade-")))
        routes = _routes(layout, app, folder)
        relays = [route.relay for group in (routes.apps, routes.databases, routes.caches) for route in group.values()]
        for relay in relays:
            await stack.enter_async_context(open_relay(relay))
        with suppress(TimeoutError):
            await wait_at_most(asyncio.gather(*(relay.up.wait() for relay in relays)), REACH_SECONDS)
        if not routes.up:
            raise UserError(app.name, "no app server can be reached", "colonnade status", exit_code=Exit.UNREACHABLE)
        yield routes


def _routes(layout: Layout, app: App, folder: Path) -> Routes:
    """Builds routes through each app server to PgBouncer and Valkey, and directly to each database server."""
    access, login = layout.site.access, layout.vault.login(app.name, f"postgres/app/{app.name}")
    socket = f"{SOCKETS}/.s.PGSQL.{POSTGRES_PORT}"

    def by_app(server: Server) -> Route:
        relay = SqlRelay(server, access, ("127.0.0.1", PORTS[Client.POOLS]), folder / f"app-{server.name}")
        return Route(relay, login.user, app.name, login.password)

    def by_database(server: Server) -> Route:
        relay = SqlRelay(server, access, socket, folder / f"db-{server.name}", user="postgres")
        return Route(relay, "postgres", app.name)

    def to_cache(server: Server) -> Route:
        relay = SqlRelay(server, access, ("127.0.0.1", app.cache_port), folder / f"cache-{server.name}")
        return Route(relay, app.name, "0", layout.vault.password(purpose(app)))

    return Routes(
        {server.name: by_app(server) for server in layout.with_role(Role.APP)},
        {server.name: by_database(server) for server in layout.with_role(Role.DB)},
        {server.name: to_cache(server) for server in layout.with_role(Role.APP)},
    )
