"""One round: brings the server to the spec and the files as they are now, and restarts what that affects."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from contextlib import nullcontext, suppress
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from time import monotonic

from colonnade.build.bundle import Bundle
from colonnade.components.nftables.api import NftablesOptions
from colonnade.components.pgbouncer.api import RECONNECT
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.progress import Log, server_lines, silent
from colonnade.model.site import Site
from colonnade.onhost.lib.time_limit import wait_at_most
from colonnade.onhost.steps.in_use import prune_releases
from colonnade.onhost.steps.release import set_links
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.session import Session
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import Wait, waiting_for
from colonnade.spec import Loaded
from colonnade.trial.builds import Bundles
from colonnade.trial.facts import errors, pages
from colonnade.trial.facts.calls import Trace
from colonnade.trial.facts.fact import WORKER, Fact
from colonnade.trial.facts.places import with_own_paths
from colonnade.trial.facts.sockets import Network
from colonnade.trial.running import Run, Running
from colonnade.trial.server import measure, set_up
from colonnade.trial.site import NAME, without_programs
from colonnade.trial.tunnel import answered_by
from colonnade.trial.units import LINK, MIGRATE, Program, programs, release_link
from colonnade.trial.visits import Visits

ROUND = "round"
"""The source of facts that each round finds anew: of the spec, the build, `collect` and queues."""
EVERY = 0.1
STEADY = 2.0
"""Seconds for which a health page must answer with an error before that is a fact. 503 may mean "starting"."""
JOB = 10.0
"""Seconds that a round waits for a scheduled job."""
LONG = 5.0
"""Seconds after which a migration shows its lines."""
# A program starts more slowly under strace.
PATIENCE = 2
NO_ANSWER = "a worker: no answer"
"""The subject of the fact about a worker that is too slow, or hangs."""


@dataclass
class Rounds:
    fleet: Fleet
    running: Running
    visits: Visits
    network: Network
    applied: Site | None
    """The site for which the daemons are set up; None after a failed set-up."""
    shipped: dict[str, tuple[object, ...]] = field(default_factory=dict)
    """By app: the release on the server, and the settings that made its static files."""
    jobs: list[Program] = field(default_factory=list)
    """The scheduled jobs that this round has yet to run."""
    _setting_up: asyncio.Task[UserError | None] | None = None

    async def restart(self, spec: Loaded, session: Session, built: Bundles) -> list[App]:
        """Starts what has changed or has failed, and returns the apps whose workers were started or still run."""
        if self._setting_up:
            await asyncio.wait([self._setting_up])
        network = Network(self.network.server, self.network.names, spec.site.option(NftablesOptions).egress)
        if (site := without_programs(session).site) != self.applied or network != self.network:
            await self._stop(list(self.running.runs.values()))
            self.applied = None
            # An edit does not cancel it: the server would go on with its step, and refuse the next set-up.
            self._setting_up = asyncio.create_task(self._set_up(session, site, network))
            if error := await asyncio.shield(self._setting_up):
                raise error
        layout = self.visits.tunnel.layout = session.layout()
        # Only the layout knows the ports of an app.
        apps = {app.name: app for app in layout.site.apps}
        self.jobs = []
        return [apps[app.name] for app, bundle in built if await self._restart(layout, apps[app.name], bundle, session)]

    async def _set_up(self, session: Session, site: Site, network: Network) -> UserError | None:
        """Sets up the trial's server, and remembers what is applied. Returns a `UserError` instead of raising it."""
        try:
            await set_up(session, self.fleet, await measure(session, self.fleet))
        except UserError as error:
            return error
        self.applied, self.network = site, network
        return None

    async def _restart(self, layout: Layout, app: App, bundle: Bundle, session: Session) -> bool:
        """Stops outdated programs, ships, migrates, and starts programs or queues jobs. Returns whether it could."""
        wanted = list(programs(layout, app, bundle.release))
        units = [program.unit for program in wanted]
        outdated = [run for run in self.running.of(app) if run.is_spent or run.program.unit not in units]
        kept = [run.program.source for run in self.running.of(app) if run not in outdated]
        # A migration may cure any fact, and only a program that starts anew shows whether it has.
        if app.migrate and MIGRATE not in kept:
            outdated = self.running.of(app)
        _, is_shipped = await asyncio.gather(self._stop(outdated), self._ship(layout, app, bundle, session))
        if not is_shipped:
            return False
        layers = await self._layers(app)
        for program in (replace(new, layers=layers) for new in wanted):
            if program.source == MIGRATE:
                if not await self._migrate(program, session):
                    return False
            elif program.name in self.running.runs:
                continue
            elif program.is_job:
                self.jobs.append(program)
            else:
                self.running.start(program, self.network)
        return True

    async def _stop(self, runs: list[Run]) -> None:
        """Stops the runs. If a worker is among them, first holds back new requests and forgets the visits."""
        if any(run.program.worker for run in runs):
            self.visits.proxy.is_open.clear()
            self.visits.forget()
        await self.running.stop(runs)

    async def _ship(self, layout: Layout, app: App, bundle: Bundle, session: Session) -> bool:
        """Sends the release and runs `collect`, as a deploy does. Returns whether that succeeded."""
        if self.shipped.get(app.name) == (bundle.release, app.secrets):
            return True
        # A round that is cancelled leaves the link at either release.
        self.shipped.pop(app.name, None)
        servers = AppServers(layout, self.fleet, app)
        try:
            releases = Releases(servers, session.vault.ca_certs, session.log)
            await releases.ship(bundle, await servers.survey(), nullcontext(silent))
        except UserError as error:
            if error.exit_code == Exit.UNREACHABLE or not error.where.endswith(".collect"):
                raise
            trace = Trace({layer.name: layer.kind for layer in bundle.layers})
            lines = [with_own_paths(trace.in_release(errors.plain(line))) for line in error.detail.splitlines()]
            self.running.log.writelines(f"{app.spec_name} collect: {line}\n" for line in lines)
            self.running.log.flush()
            self.running.report.add(app.spec_name, ROUND, errors.failed_collect(app, error, lines))
            return False
        await servers.run_on(servers.all, set_links, {LINK: bundle.release})
        self.shipped[app.name] = (bundle.release, app.secrets)
        return True

    async def _layers(self, app: App) -> dict[str, str]:
        """Returns the kinds of the layers by name. The bundle does not know them: `collect` makes another layer."""
        links = await self.running.remote.run(f"find {release_link(app)}/ -maxdepth 1 -type l -printf '%l %f\\n'")
        return dict(line.rpartition("/")[2].split() for line in links.text.splitlines())

    async def _migrate(self, program: Program, session: Session) -> bool:
        """Runs `migrate`, or waits for that of a cancelled round. Returns whether it has succeeded."""
        app = program.app
        if not (run := self.running.runs.get(program.name)):
            session.log(f"{app.spec_name}: migrate runs: {app.migrate}")
            run = self.running.start(program, self.network)
        if not self.running.workers(app):
            await _show_if_long(run, session.log)
            # Pooled connections have statements that were prepared for the tables as they were.
            await self.running.remote.run(RECONNECT)
        return not run.has_failed

    async def wait_for_workers(self, app: App) -> bool:
        """Waits until both workers are healthy, or until a fact says why not. Returns whether they answer at all."""
        return all(await asyncio.gather(*(self._wait_for_worker(app, run) for run in self.running.workers(app))))

    async def _wait_for_worker(self, app: App, run: Run) -> bool:
        """Waits for the worker's health page and reports problems. Returns whether it answered, even with an error."""
        report, number = self.running.report, run.program.worker or 0
        wait, failing_since = Wait(PATIENCE * app.start, EVERY), None
        while not any(worker.has_failed for worker in self.running.workers(app)):
            exchange = await self.visits.get(app, app.health, number)
            status, is_over = exchange.answer.status, not await wait.pause()
            if answered_by(app, exchange.answer) != number:
                if any(entry.app == app.spec_name and entry.fact.kind == "port" for entry in report.open):
                    return False
                if is_over:
                    how = f"does not answer {app.health} after {PATIENCE * app.start} s"
                    fact = errors.failed_step(app, "a worker", how, run.observer.output_since(0))
                    report.add(app.spec_name, WORKER, replace(fact, subject=NO_ANSWER))
                    return False
                continue
            if app.is_healthy(status):
                return True
            failing_since = failing_since or monotonic()
            if is_over or (monotonic() - failing_since > STEADY and status != HTTPStatus.SERVICE_UNAVAILABLE):
                if status >= HTTPStatus.INTERNAL_SERVER_ERROR:
                    await self.visits.explain_error(app, exchange, number)
                else:
                    report.add(app.spec_name, WORKER, pages.unhealthy(app, status))
                return True
        return False

    async def answers_late(self, app: App) -> bool:
        """Returns whether workers that were reported for giving no answer answer now, and withdraws that fact."""
        report = self.running.report
        if not any((entry.app, entry.fact.subject) == (app.spec_name, NO_ANSWER) for entry in report.open):
            return False
        for number in range(1, app.workers + 1):
            exchange = await self.visits.get(app, app.health, number)
            if answered_by(app, exchange.answer) != number:
                return False
        report.withdraw(app.spec_name, "step", NO_ANSWER)
        text = (
            f"the workers answer now. If they are as slow on real servers, a deploy needs more than start = {app.start}"
        )
        report.add(app.spec_name, WORKER, Fact("step", "start", text))
        return True

    async def run_jobs(self) -> None:
        """Runs each scheduled job once, one after the other. A long job goes on beside the next."""
        while self.jobs:
            with suppress(TimeoutError):
                await wait_at_most(self.running.start(self.jobs.pop(0), self.network).ended.wait(), JOB)

    async def prune(self, app: App) -> None:
        """Removes the releases of earlier rounds."""
        if app.name in self.shipped:
            await ask(self.fleet.remotes[NAME], prune_releases, app.name, [str(self.shipped[app.name][0])])


async def _show_if_long(run: Run, log: Log) -> None:
    """Waits for a migration. Once it takes long, its lines are logged as they come."""
    with suppress(TimeoutError):
        await wait_at_most(run.ended.wait(), LONG)
        return
    name = run.program.app.spec_name

    def show(lines: Iterable[str]) -> None:
        for line in filter(str.strip, lines):
            log(f"{name} migrate: {line}")

    show(run.observer.output_since(0)[-errors.SHOWN :])
    run.on_output = show
    try:
        with waiting_for(server_lines(log), name, "migrate"):
            await run.ended.wait()
    finally:
        run.on_output = silent
