"""One server's turn: out of rotation, updated, restarted, healthy, back in rotation."""

from __future__ import annotations

from contextlib import closing
from dataclasses import dataclass
from functools import partial
from time import monotonic

from colonnade.apply.steps import apply_changes
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.design import Design
from colonnade.model.plan import PREPARE, Change
from colonnade.model.progress import Progress, Report, WaitLine
from colonnade.model.site import Role, Server
from colonnade.observe.visitor_cas import visitor_cas
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.restart import restart_app
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.detached import require_no_detached
from colonnade.operations.patch.drain import ServerDrain
from colonnade.operations.patch.health import Health
from colonnade.operations.patch.marks import mark_begun, mark_patched, unmark_begun
from colonnade.operations.patch.read import read_restarts
from colonnade.operations.patch.reboots import Connections
from colonnade.operations.patch.restarts import before_reboot, outdated_apps, restart_changes, upgrade_changes
from colonnade.operations.patch.server_updates import ServerUpdates
from colonnade.remote.waiting import WaitLines, waiting_for


class StoppedAt(UserError):
    """The turn of `server` failed."""

    def __init__(self, server: str, cause: UserError, *, drained: bool) -> None:
        super().__init__(server, cause.problem, detail=cause.detail, exit_code=cause.exit_code)
        self.drained = drained


@dataclass(frozen=True)
class Turn:
    design: Design
    connections: Connections
    health: Health
    log: Report
    server: Server
    updates: ServerUpdates
    watch: float
    """Seconds for which the site has to stay healthy afterwards."""

    async def run(self) -> None:
        """Drain, update and undrain the server.

        Raises StoppedAt if the server or the site is unhealthy afterwards. The server then stays drained unless it is
        needed.
        """
        if self.updates.reboot_reason:
            try:
                await self._require_no_detached()
            except UserError as error:
                raise StoppedAt(self.server.name, error, drained=self.updates.begun) from error
        drain = ServerDrain(self.design, self.server, Progress(self.log, self.log))
        await self._drain(drain)
        before = await self.health.readings(self.server)
        try:
            apps = await self._renew()
            await self.health.wait_for_server(self.server, before)
        except UserError as error:
            raise await self._stop(drain, error) from error
        await drain.end(self.connections.fleet)
        try:
            await self._restart(apps)
            await self.health.wait_for_site()
            self.log(self.server.name, f"in rotation; watched for {self.watch:.0f} s" if self.watch else "in rotation")
            with waiting_for(self.log, self.server.name, "the site to stay healthy"):
                await self.health.watch_site(self.watch)
        except UserError as error:
            if await drain.is_needed(self.connections.fleet):
                raise StoppedAt(self.server.name, error, drained=False) from error
            raise await self._stop(drain, error) from error
        await mark_patched(self.connections.fleet, (self.server.name,))

    async def _require_no_detached(self) -> None:
        if self.server.has(Role.APP):
            site, fleet = self.design.layout.site, self.connections.fleet
            try:
                await require_no_detached(site, fleet, [self.server.name], "which a reboot would end")
            except UserError as error:
                # A patch that stops has a hint of its own.
                error.detail = error.detail or f"first: {error.hint}"
                raise

    async def _drain(self, drain: ServerDrain) -> None:
        """Marks the turn as begun, and drains the server. Raises StoppedAt if that fails."""
        # First of all: a run that is killed while it drains must be able to go on, too.
        await mark_begun(self.connections.fleet, self.server.name)
        try:
            with waiting_for(self.log, self.server.name, "its work to move or end"):
                is_idle = await drain.begin(self.connections.fleet)
        except UserError as error:
            # Where an earlier run stopped, the server stays as that run has left it.
            if not self.updates.begun:
                await drain.end(self.connections.fleet)
                await unmark_begun(self.connections.fleet, self.server.name)
            raise StoppedAt(self.server.name, error, drained=self.updates.begun) from error
        self.log(self.server.name, "drained" if is_idle else "drained, with requests in flight")

    async def _renew(self) -> list[App]:
        """Installs the updates, then reboots or restarts daemons. Returns the apps that still run old files."""
        site = self.design.layout.site
        design, fleet = self.design.servers[self.server.name], self.connections.fleet
        if self.updates.updates or self.updates.begun:
            count, reason = len(self.updates.updates), self.updates.reboot_reason
            await self._apply(upgrade_changes(design, count, reason))
            self.log(self.server.name, f"{count} updates installed" if count else "packages are complete")
        restarts = (await read_restarts(self.design, fleet, (self.server.name,)))[self.server.name]
        if restarts["reboot"]:
            # Again: only the updates may have shown that the server must reboot, or a command has begun meanwhile.
            await self._require_no_detached()
            started = monotonic()
            self.log(self.server.name, f"reboots: {self.updates.reboot_reason or restarts['reboot']}")
            await self._apply(before_reboot(site, self.server))
            with waiting_for(self.log, self.server.name, "the reboot"):
                await self.connections.reboot(self.server)
            self.log(self.server.name, f"rebooted in {monotonic() - started:.0f} s")
            return []
        await self._restart_units(restart_changes(site, design, restarts["units"]))
        return outdated_apps(site, restarts["units"])

    async def _restart_units(self, changes: tuple[Change, ...]) -> None:
        """Restarts the units. The failure of a unit that is not the site's is a warning: the site's health decides."""
        restarted = []
        for change in changes:
            try:
                await self._apply((change,))
                restarted.append(change.target)
            except UserError as error:
                if change.component != PREPARE or error.exit_code != Exit.FAILED:
                    raise
                self.log(self.server.name, f"warning: {change.target} could not restart, and is not the site's")
        if restarted:
            self.log(self.server.name, f"restarted {', '.join(restarted)}")

    async def _restart(self, apps: list[App]) -> None:
        """Gives each app a new generation. The server is in rotation by now, or the undrain would wake the old one."""
        layout = self.design.layout
        for app in apps:
            servers, cas = AppServers(layout, self.connections.fleet, app), visitor_cas(layout.site, layout.vault)
            await restart_app(Releases(servers, cas, partial(self.log, app.name)), [self.server])
            self.log(self.server.name, f"restarted {app.name}")

    async def _apply(self, changes: tuple[Change, ...]) -> None:
        """Applies the changes to the server, and shows their progress as waits."""

        def show(server: str, text: str) -> None:
            """Makes a wait of what apt or a stopping process reports every second."""
            if isinstance(text, WaitLine):
                self.health.report(server, text)
            else:
                lines.show({server: text})

        with closing(WaitLines(self.health.report)) as lines:
            progress = Progress(step=lambda server, text: lines.close(), activity=show)
            await apply_changes(self.design.layout.site, self.connections.fleet, changes, progress)

    async def _stop(self, drain: ServerDrain, error: UserError) -> UserError:
        """Leaves the server drained, unless the lock was lost, and returns the error that stops the patch."""
        # Another operator has the lock by now: the drains of this turn end by themselves.
        if error.exit_code != Exit.LOCKED:
            await drain.keep(self.connections.fleet)
        return StoppedAt(self.server.name, error, drained=True)
