"""The connected servers of one site of a pair, and the steps that `stand-by` and `take-over` share."""

from __future__ import annotations

from contextlib import AbstractContextManager
from dataclasses import dataclass
from functools import cached_property

from colonnade.components.haproxy.api import Route, route_visitors
from colonnade.components.standby.api import ROLE
from colonnade.errors import Exit, UserError
from colonnade.model.layout import Layout
from colonnade.model.progress import server_lines
from colonnade.model.site import Role, Site
from colonnade.onhost.programs.standby.role import Verb
from colonnade.onhost.steps import takeover_record
from colonnade.onhost.steps.follower import Follower, read_follower
from colonnade.onhost.steps.takeover_marks import write_stage
from colonnade.onhost.steps.takeover_record import Takeover
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.session import Session
from colonnade.operations.standby.situation import Stage
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import Waiting, waiting_for


@dataclass(frozen=True)
class SiteServers:
    session: Session
    fleet: Fleet

    @property
    def site(self) -> Site:
        return self.session.site

    @cached_property
    def layout(self) -> Layout:
        return self.session.layout()

    @property
    def databases(self) -> Fleet:
        """Returns the connections to the site's database servers."""
        return Fleet({name: self.fleet.remotes[name] for name in self.with_role(Role.DB)})

    @property
    def first_database(self) -> Remote:
        return next(iter(self.databases.remotes.values()))

    @property
    def app_servers(self) -> list[AppServers]:
        """Returns the AppServers of each app."""
        return [AppServers(self.layout, self.fleet, app) for app in self.site.apps]

    def with_role(self, role: Role) -> list[str]:
        return self.fleet.reached(self.site.with_role(role))

    def waiting(self, what: str) -> AbstractContextManager[Waiting]:
        """Shows one line, `shop: waiting for WHAT, 5 s`, during the block. Without `what` it shows nothing."""
        return waiting_for(server_lines(self.session.log), self.site.name, what)

    def require_all(self, hint: str = "bring them back") -> None:
        if failures := self.fleet.failures:
            problem = f"{', '.join(failures)} cannot be reached; nothing was changed"
            detail = "\n".join(map(str, failures.values()))
            raise UserError(self.site.name, problem, hint, detail=detail, exit_code=Exit.UNREACHABLE)

    async def run_role(self, *verbs: Verb) -> None:
        """Runs verbs of onhost/programs/standby/role.py on all servers."""
        script = " && ".join(f"{ROLE} {verb}" for verb in verbs)
        await self.fleet.require(script, f"failed: {script}")

    async def mark_stage(self, stage: Stage | None) -> None:
        """Marks on all servers how far a takeover has come, so that the same command goes on. None removes the mark."""
        await self.fleet.run_or_raise(lambda remote: ask(remote, write_stage, stage))

    async def route(self, route: Route) -> None:
        """Tells all load balancers what to do with visitors, such as "serve" or "pass"."""
        await self.fleet.require(route_visitors(route), "visitors cannot be redirected", self.with_role(Role.LB))

    async def remember(self, takeover: Takeover) -> None:
        """Stores the record of the takeover on each server, unless it has a newer one."""
        await self.fleet.run_or_raise(lambda remote: ask(remote, takeover_record.keep_newest, takeover))

    async def followers(self, *, wake: bool = False) -> dict[str, Follower | None]:
        """Reads how far each database server is. With `wake`, each looks for more WAL at once."""
        paths = self.layout.postgres.bin, self.layout.postgres.data
        return await self.databases.run_or_raise(lambda remote: ask(remote, read_follower, *paths, wake))
