"""Follows what an app's visitors get, in the access logs of all web servers."""

from __future__ import annotations

from dataclasses import dataclass, field

from colonnade.errors import UserError
from colonnade.model.site import Server
from colonnade.observe.visitors.status_verdict import ignored_path
from colonnade.onhost.steps.visitor_results import Row, count_answers
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.remote.waiting import wait_for_all

# Seconds for a web server's answer. A server that hangs must not hold up the repair of a site.
ANSWER_SECONDS = 10.0


@dataclass(frozen=True)
class VisitorLog:
    servers: AppServers
    read_until: dict[Server, float] = field(default_factory=dict)
    unreadable: dict[Server, str] = field(default_factory=dict)
    """The web servers that are not asked any more, with the reason."""

    async def read(self) -> list[Row]:
        """Returns the requests that have ended since the last call, or at first in the last minute."""
        rows: list[Row] = []
        servers = self.servers.waiting(ANSWER_SECONDS)

        async def read_server(web: Server) -> None:
            """Adds the server's new rows to `rows`, or notes why its log is unreadable."""
            try:
                answers = await servers.on(web, count_answers, self.read_until.get(web, 0), ignored_path(servers.app))
            except UserError as error:
                self.unreadable[web] = f"{web.name}: {error.problem}"
                return
            self.read_until[web] = answers["until"]
            rows.extend(answers["rows"])

        await wait_for_all(read_server(web) for web in servers.webs if web not in self.unreadable)
        return rows

    @property
    def failure(self) -> str:
        """Returns why no web server can be read, or an empty text if one can."""
        if len(self.unreadable) < len(self.servers.webs):
            return ""
        return next(iter(self.unreadable.values()), "no web server can be reached")
