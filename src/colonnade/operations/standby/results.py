"""Looks at a site that has begun to serve, as a visitor does."""

from __future__ import annotations

from colonnade.errors import UserError
from colonnade.model.progress import server_lines
from colonnade.observe.status import DEGRADED, SERVING
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.operations.status import read_site_status
from colonnade.remote.waiting import Wait, progress_of

SECONDS = 60.0


async def require_answers(servers: SiteServers) -> None:
    """Raises UserError unless the site serves. What is only degraded becomes a warning."""
    session = servers.session
    wait = Wait(SECONDS, 1, server_lines(session.log))
    while (status := await read_site_status(session, servers.fleet)).verdict not in (SERVING, DEGRADED):
        problem = UserError(servers.site.name, "does not serve", "colonnade status", detail="\n".join(status.reasons))
        await wait.pause_or_raise(problem, progress_of(status.servers), "; ".join(status.reasons[:1]))
    for reason in status.reasons:
        session.log(f"warning: {reason}")
