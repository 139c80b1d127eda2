"""Returns an app to a release that the servers still have."""

from __future__ import annotations

from colonnade.model.app import App
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.server_steps import AppServers
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.opening.run_record import recorded_run
from colonnade.operations.session import Session


async def rollback(
    session: Session, app: App, release: str | None = None, *, across: bool = False, reachable: bool = False
) -> str:
    """The release that is live afterwards; by default the one before. `across`: even an irreversible migration."""
    async with open_operation(session, "rollback") as fleet:
        servers = AppServers(session.layout(), fleet, app)
        servers.require(reachable)
        async with recorded_run(session.site, fleet, "rollback", app=app.name) as run:
            live = await Releases(servers, session.visitor_cas, session.log).rollback(release, across)
            run.subject = f"release {live}"
        return live
