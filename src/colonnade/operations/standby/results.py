"""Looks at a site that has begun to serve, as `status` does."""

from __future__ import annotations

from colonnade.errors import UserError
from colonnade.observe.status import DEGRADED, SERVING
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.operations.status import read_site_status
from colonnade.remote.waiting import Wait, progress_of

SECONDS = 60.0


async def require_answers(servers: SiteServers) -> None:
    """Raises UserError unless the site serves. What is only degraded becomes a warning."""
    session = servers.session
    wait = Wait(SECONDS, 1)
    with servers.waiting("all servers to be healthy") as waiting:
        while (status := await read_site_status(session, servers.fleet)).verdict not in (SERVING, DEGRADED):
            waiting.what = f"all servers to be healthy ({'; '.join(status.reasons[:1])})"
            if not await wait.pause(progress_of(status.servers)):
                raise UserError(
                    servers.site.name, "does not serve", "colonnade status", detail="\n".join(status.reasons)
                )
    for reason in status.reasons:
        session.log(f"warning: {reason}")
