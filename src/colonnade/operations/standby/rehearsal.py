"""Rehearses a takeover: each app starts on a throwaway copy of the database, and has no way out."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from contextlib import AsyncExitStack
from dataclasses import dataclass
from pathlib import Path
from time import perf_counter

from colonnade.components.app.api import PYTHON_OF_RELEASE, TRANSLATE_PORT, command_line, copying_start, port
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.finding import Finding
from colonnade.model.layout import Layout
from colonnade.model.scripts import shell_script
from colonnade.model.site import Server, host_port
from colonnade.observe.standby import serving_partner
from colonnade.onhost.programs.standby.standby_watch import EVERY
from colonnade.onhost.steps.follower import HEARTBEAT
from colonnade.operations.deploy.saved.release_terms import needs_migration
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.rehearse.on_copy import ON_COPY, PROXY, confined, proxy_to_copy, rehearse_migration
from colonnade.operations.rehearse.rehearse import running_copy
from colonnade.operations.restore.unsaved_releases import find_unsaved_releases
from colonnade.operations.serving_site import partner_session, require_partner
from colonnade.operations.session import Session
from colonnade.operations.standby import apps, upgrade
from colonnade.operations.standby.checks import accept_obstacles, has_errors, read_obstacles
from colonnade.operations.standby.following import require_following
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.operations.standby.texts import Rehearsal
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import open_fleet
from colonnade.remote.waiting import Wait

UNIT = "colonnade-rehearsal-worker.service"


async def rehearse_takeover(session: Session, *, ignore_checks: bool = False) -> Rehearsal:
    """Returns the times of the steps that a takeover has too. Raises UserError if a check or an app fails."""
    partner = require_partner(session)
    async with open_operation(session, "take-over --rehearse") as fleet:
        servers = SiteServers(session, fleet)
        servers.require_all()
        if not await serving_partner(fleet):
            raise UserError(session.site.name, "is the site that serves", f"run the command {partner.option}")
        require_following(partner.name, await servers.followers())
        accept_obstacles(servers, await _read_obstacles(servers), ignore=ignore_checks)
        started = perf_counter()
        with tempfile.TemporaryDirectory(prefix="colonnade-") as scratch:
            with servers.waiting(f"the releases of {partner.name} from the bucket"):
                saved = {app: await apps.load_release(servers, app, Path(scratch)) for app in session.site.apps}
            shipped = await apps.ship(servers, saved)
        sending, starts, converted = perf_counter() - started, {}, None
        await _warn_of_other_releases(session)
        async with AsyncExitStack() as stack:
            with servers.waiting("the copy of the database"):
                if await upgrade.with_older_data(servers):
                    copy, converted = await stack.enter_async_context(upgrade.converted_copy(servers))
                else:
                    copy = await stack.enter_async_context(running_copy(servers.first_database, session.log))
            for release in shipped:
                if release.app.disk:
                    session.log(f"{release.app.spec_name} is not started, because it would write to its disk")
                    continue
                remote = fleet.remotes[release.releases.servers.apps[0].name]
                worker = _Worker(servers.layout, release.app, release.bundle.release, remote)
                with servers.waiting(f"{release.app.spec_name} to start on the copy"):
                    if release.app.migrate and needs_migration(release.saved_at, await _last_heartbeat(copy)):
                        await worker.migrate(copy)
                    starts[f"{release.app.spec_name}, release {worker.release}"] = await worker.time_start(copy)
        require_following(partner.name, await servers.followers())
        if converted:
            await upgrade.note_rehearsed(copy, apps.release_names(saved))
    return Rehearsal(sending, starts, converted)


async def _warn_of_other_releases(session: Session) -> None:
    """Warns if the partner answers, and runs other releases than the bucket has."""
    partner = partner_session(session)
    async with open_fleet(partner.site.servers, partner.site.access) as fleet:
        for finding in await find_unsaved_releases(partner, fleet):
            session.log(f"warning: {finding.server}: {finding.problem}: run deploy {require_partner(session).option}")


async def _read_obstacles(servers: SiteServers) -> list[Finding]:
    """Reads the obstacles.

    The watch gets one more look before one counts, because `stand-by` may have ended a moment ago.
    """
    wait = Wait(EVERY, EVERY)
    with servers.waiting("the checks of this site"):
        while has_errors(obstacles := await read_obstacles(servers)) and await wait.pause():
            pass
    return obstacles


async def _last_heartbeat(copy: Remote) -> float:
    """Returns a Unix time up to which the copy has the partner's commits."""
    question = f"SELECT extract(epoch FROM written) FROM {HEARTBEAT}"  # noqa: S608
    return float(await copy.require(ON_COPY, "the copy has no heartbeat", question.encode()))


@dataclass(frozen=True)
class _Worker:
    layout: Layout
    app: App
    release: str
    remote: Remote

    async def migrate(self, copy: Remote) -> None:
        """Runs the release's migration on the copy. Raises UserError if it fails."""
        result = await rehearse_migration(self.layout, self.app, self.release, self.remote, copy)
        if not result.passed:
            problem = f"migrate of release {self.release} fails on the copy, which is older than that release"
            raise UserError(self.app.spec_name, problem, "rehearse again in two minutes", detail=result.output)

    async def time_start(self, copy: Remote) -> float:
        """Returns the seconds until the worker answers its health path, and removes the worker."""
        app, server = self.app, self.remote.server
        start = self._script(
            f"{'https' if app.tls else 'http'}://{host_port(server.address, port(app, 1))}{app.health}"
        )
        # The standby's Valkey is emptied at a takeover, so the worker may use it.
        async with proxy_to_copy(self.layout, self.remote, copy, app.cache_port):
            await self.remote.run(self._script(""))
            try:
                started = perf_counter()
                problem = f"release {self.release} of {app.spec_name} does not answer {app.health} on the copy"
                hint = "in a rehearsal the app reaches only the copy and Valkey, and has no uploaded files"
                await self.remote.require(start, problem, "\n".join(self._unit_file(server)).encode(), hint)
                return perf_counter() - started
            finally:
                await self.remote.run(self._script(""))

    def _script(self, url: str) -> str:
        """Returns the shell script that starts the app on the copy, and waits for its answer at the URL."""
        return shell_script(
            "operations/standby",
            "rehearse-app",
            UNIT=UNIT,
            NAMESPACE=PROXY,
            URL=url,
            ADDRESS=self.remote.server.address,
            HOST=self.layout.site.host_of(self.app),
            START=self.app.start,
            UNHEALTHY=400 if self.app.has_health_page else 500,
        )

    def _unit_file(self, server: Server) -> Iterator[str]:
        """Yields the lines of the unit that runs one confined worker of the release."""
        app = self.app
        yield "[Service]"
        yield from confined(app, self.release)
        yield f"Environment=PORT={port(app, 1)} COLONNADE_WORKER=1 COLONNADE_SERVER={server.name}"
        if app.port:
            yield f"ExecStartPre=+/usr/bin/python3 -I {TRANSLATE_PORT} {app.port}"
        certificate = self.layout.certificate(f"app-{app.name}", server)
        yield f"ExecStart={copying_start(app, command_line(app, server, certificate, PYTHON_OF_RELEASE))}"
        # In case the operator's command does not get to its end.
        yield f"RuntimeMaxSec={app.start + 60}\n"
