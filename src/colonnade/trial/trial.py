"""The steps of `colonnade try`: sets up the server, then runs a round after each change."""

from __future__ import annotations

import asyncio
import fcntl
import secrets
import tempfile
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass, field
from importlib import resources
from pathlib import Path
from time import monotonic

from colonnade.components.valkey.api import ASK
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.plurals import counted
from colonnade.model.site import Site
from colonnade.onhost.steps.trace_unit import write_variables
from colonnade.onhost.steps.trial_server import answer_names, read_queues
from colonnade.operations.deploy.run_command import Invocation, exec_command
from colonnade.operations.effective_settings import is_django
from colonnade.operations.operator import Operator
from colonnade.operations.selection import selected_apps
from colonnade.operations.session import Session
from colonnade.remote.agent import ask, follow
from colonnade.remote.connection import Remote, connect
from colonnade.remote.fleet import Fleet
from colonnade.remote.terminal import on_terminal, run_in_terminal
from colonnade.spec import Loaded, load
from colonnade.spec.atomic_files import private_folder
from colonnade.spec.environments import LAB
from colonnade.trial import changes, units
from colonnade.trial.builds import Builds
from colonnade.trial.facts import errors
from colonnade.trial.facts.fact import GRACE
from colonnade.trial.facts.queues import IDLE, Queues
from colonnade.trial.facts.sockets import Network
from colonnade.trial.report import TASK, Report
from colonnade.trial.rounds import ROUND, Rounds
from colonnade.trial.running import Running
from colonnade.trial.server import Target, measure, set_up
from colonnade.trial.settings import check_settings
from colonnade.trial.site import NAME, state_of, without_packages, without_programs
from colonnade.trial.spec_writer import SpecWriter
from colonnade.trial.tunnel import Tunnel
from colonnade.trial.visits import Visits

JUDGE_EVERY = 0.2
QUEUES_EVERY = 1.5
OFFER_EVERY = 1.0
MOST_ROUNDS = 10
"""Of a trial that does not stay. An app can need a new line in each round, such as for a folder with a random name."""


@contextmanager
def only_trial(spec: Loaded) -> Iterator[None]:
    """Keeps a second `try` out of the folder."""
    private_folder(spec.state)
    private_folder(state_of(spec))
    with (state_of(spec) / "lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            hint = 'end it with Ctrl-C; to run a command in it: colonnade try --run "COMMAND"'
            raise UserError("try", "it runs already in this folder", hint, exit_code=Exit.LOCKED) from None
        yield


@dataclass
class Trial:
    spec: Loaded
    target: Target
    operator: Operator
    report: Report
    command: str
    """How the user has called `try`, for hints."""
    writer: SpecWriter
    has_ended_round: bool = False
    """Whether the last round has run to its end."""
    _builds: Builds = field(default_factory=Builds)
    _queues: dict[str, Queues] = field(default_factory=dict)
    _urls: set[str] = field(default_factory=set)

    async def run(self, *, stays: bool) -> None:
        """Runs a round, and another after each line that it writes; or with `stays` a round after each change."""
        began, before = monotonic(), changes.stamps(self.spec)
        session = self.target.session(self.spec, self.operator)
        try:
            async with self._open(session, await self._set_up(session)) as rounds:
                work = rounds.running.spawn(self._round(rounds, began, stays))
                if not stays:
                    return await work
                while True:
                    await changes.wait_for_change(lambda: self.spec, before)
                    if not self.has_ended_round:
                        self.operator.log(f"round {self.report.round}: cancelled, since a file has changed")
                    work.cancel()
                    await asyncio.wait([work])
                    began, before = monotonic(), changes.stamps(self.spec)
                    work = rounds.running.spawn(self._round(rounds, began, stays))
        except ExceptionGroup as group:
            raise group.exceptions[0] from None
        finally:
            self._builds.cancel()

    async def _set_up(self, session: Session) -> Site:
        """Sets up the daemons, begins the build meanwhile, and returns what is set up.

        The first round installs the apps' packages, so that a wrong name is a fact and does not end the trial.
        """
        daemons = without_packages(without_programs(session))
        # On a connection of its own: sshd allows the tunnel only to later logins.
        async with connect(self.target.server, self.target.access) as remote:
            fleet = Fleet({NAME: remote})
            actual = await measure(session, fleet)
            self._builds.begin_early(session)
            await set_up(daemons, fleet, actual)
        return daemons.site

    @asynccontextmanager
    async def _open(self, session: Session, applied: Site) -> AsyncIterator[Rounds]:
        """Connects, and observes in the background. The server stops the programs when the connection ends."""
        names: dict[str, str] = {}
        with (
            tempfile.TemporaryDirectory(prefix="colonnade-") as folder,
            (state_of(self.spec) / errors.LOG).open("w") as log,
        ):
            async with connect(self.target.server, self.target.access) as remote, asyncio.TaskGroup() as tasks:
                await _prepare(remote, socket := Path(folder, "https"))
                running = Running(remote, tasks, self.report, log)
                visits = Visits(Tunnel(socket, session.layout()), running)
                running.spawn(follow(remote, lambda pair: names.update([pair]), answer_names, units.NAME_SERVER))
                running.spawn(self._observe(running))
                network = Network(self.target.server.address, names)
                rounds = Rounds(Fleet({NAME: remote}), running, visits, network, applied)
                try:
                    yield rounds
                finally:
                    self._note_unfinished(rounds)
                    visits.proxy.close()
                    running.cancel()

    async def _round(self, rounds: Rounds, began: float, stays: bool) -> None:
        """Runs a round, and then offers the cures of its facts. A trial that stays takes its own edit for a change."""
        apps = await self._restart(rounds)
        await self._look(rounds, apps, began, stays)
        advice = await asyncio.to_thread(self.writer.advice_of_check, self.spec)
        if not stays:
            if self.report.round < MOST_ROUNDS and await self.writer.write(self.spec, [*self.report.offers, *advice]):
                await self._round(rounds, monotonic(), stays)
            return
        while not await self.writer.write(self.spec, [*self.report.offers, *advice]):
            await asyncio.sleep(OFFER_EVERY)
            if late := [app for app in apps if await rounds.answers_late(app)]:
                await self._look(rounds, late, began, stays)

    async def _restart(self, rounds: Rounds) -> list[App]:
        """Begins a round, and returns the apps whose workers run. An error of the spec or the build is a fact."""
        self.report.round += 1
        self.has_ended_round = False
        self.report.close(None, [ROUND])
        self.report.unchecked.clear()
        self._queues = {}
        try:
            if self.report.round > 1:
                self.spec = load(self.spec.path, LAB)
            session = self.target.session(self.spec, self.operator)
            return await rounds.restart(self.spec, session, await self._builds.for_round(session))
        except UserError as error:
            if error.exit_code == Exit.UNREACHABLE:
                raise
            app, fact = errors.failed_round(self.spec.site.apps, error)
            self.report.add(app, ROUND, fact)
            return []

    async def _look(self, rounds: Rounds, apps: list[App], began: float, stays: bool) -> None:
        """Waits for the workers, visits their pages, and runs the jobs."""
        log, number = self.operator.log, self.report.round
        answers = await asyncio.gather(*map(rounds.wait_for_workers, apps))
        rounds.visits.proxy.is_open.set()
        serving = [app for app, has_answered in zip(apps, answers, strict=True) if has_answered]
        for app in serving:
            log(f"round {number}: {app.spec_name} answers after {monotonic() - began:.1f} s")
            self._queues[app.name] = Queues(app)
            await self._invite(rounds, app, stays)
        visited = 0
        for app in serving:
            await rounds.visits.check_health(app)
            visited += await rounds.visits.crawl(app)
            layout = rounds.visits.tunnel.layout
            await check_settings(rounds.running, layout, app, self.spec.site, ROUND)
            await rounds.prune(app)
        await rounds.run_jobs()
        await self._settle(rounds)
        self.has_ended_round = True
        changed = "; it waits for a change" if stays else ""
        log(f"round {number}: visited {counted(visited, 'page')}, {counted(len(self.report.open), 'fact')}{changed}")

    async def _invite(self, rounds: Rounds, app: App, stays: bool) -> None:
        """Opens a local address for a public app, and prints once how to use it if the trial stays."""
        if app.private:
            return
        url = await rounds.visits.proxy.url_of(self.spec.site.host_of(app)) + app.prefix
        if stays and url not in self._urls:
            self._urls.add(url)
            manage = app.path / "manage.py"
            has_django = manage.is_file() and (is_django(app) or b"django" in manage.read_bytes())
            first_user = "python manage.py createsuperuser" if has_django else "COMMAND"
            which = f" --app {app.spec_name}" if len(self.spec.site.apps) > 1 else ""
            self.operator.log(f"Open {url} and log in, create something and upload a file. Ctrl-C ends the trial.")
            self.operator.log(f'For a first user, in another terminal: {self.command}{which} --run "{first_user}"')

    async def _settle(self, rounds: Rounds) -> None:
        """Waits for the facts that follow from the round's own visits."""
        await rounds.visits.settle()
        await asyncio.sleep(GRACE + JUDGE_EVERY)
        await self._sample_queues(rounds.running)
        if any(queues.is_undecided for queues in self._queues.values()):
            await asyncio.sleep(IDLE)
            await self._sample_queues(rounds.running)

    async def _observe(self, running: Running) -> None:
        """Judges the running programs and samples the queues at intervals, forever."""
        sampled = monotonic()
        while True:
            await asyncio.sleep(JUDGE_EVERY)
            running.judge(monotonic())
            if monotonic() - sampled >= QUEUES_EVERY:
                await self._sample_queues(running)
                sampled = monotonic()

    async def _sample_queues(self, running: Running) -> None:
        """Reads the lengths of the apps' queues, and adds the resulting facts to the report."""
        script = resources.files("colonnade.trial").joinpath("scripts/lists.lua").read_text()
        for name, queues in list(self._queues.items()):
            sample = await ask(running.remote, read_queues, ASK, name, script)
            if sample and self._queues.get(name) is queues:
                app = queues.app
                processes = [run for run in running.of(app) if run.program.is_process and not run.ended.is_set()]
                for fact in queues.see(sample["lists"], sample["blocked"] >= len(processes), monotonic()):
                    self.report.add(app.spec_name, ROUND, fact)
                if sample["has_pushed"] and processes:
                    self.report.seen.add(TASK)

    def _note_unfinished(self, rounds: Rounds) -> None:
        """Notes in the report what the trial has not seen: the end of a job, or any page of an app."""
        for app in self.spec.site.apps:
            ended = {run.program.source for run in rounds.running.of(app) if run.ended.is_set()}
            jobs = {f"job {job.name}" for job in app.jobs} - ended
            self.report.unfinished |= {f"the end of {job} of {app.spec_name}" for job in jobs}
            if app.name not in self._queues:
                self.report.unfinished.add(f"any page of {app.spec_name}")


async def _prepare(remote: Remote, socket: Path) -> None:
    """Stops what an interrupted trial has left, names the apps' name server, and opens the tunnel."""
    script = f"systemctl stop '{units.PREFIX}*' && mkdir -p {units.FOLDER} && cat >{units.RESOLVER}"
    await remote.require(script, "the trial could not begin", f"nameserver {units.NAME_SERVER}\n".encode())
    await remote.connection.forward_local_path_to_port(str(socket), "127.0.0.1", 443)


async def run_command(session: Session, app_name: str | None, command: str) -> int:
    """Runs a command in the release of the last round, with the user's terminal. Returns its exit status."""
    layout = session.layout()
    app = selected_apps(layout.site, app_name)[0]
    unit = units.by_hand(layout, app, f"run-{secrets.token_hex(4)}", command)
    async with connect(layout.site.by_name[NAME], layout.site.access) as remote:
        if (await remote.run(f"test -e {units.release_link(app)} -a -e {units.RESOLVER}")).status:
            raise UserError(app.spec_name, "the trial has no release of it yet", "wait for the first round of try")
        await ask(remote, write_variables, unit["variables_path"], unit["variables"])
        invocation = Invocation(tuple(unit["command"]), tuple(unit["properties"]))
        words = exec_command(unit["name"], invocation, terminal=on_terminal())
        return await run_in_terminal(remote, words, terminal=on_terminal())
