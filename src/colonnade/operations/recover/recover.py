"""A recovery: look, decide, act, and look again, until the site takes writes. It asks before the first step."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection
from contextlib import AbstractContextManager
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime

from colonnade.components.pgbackrest.api import BackupOptions, backup_servers
from colonnade.errors import Exit, UserError
from colonnade.model.layout import Layout
from colonnade.model.probe import Status
from colonnade.model.progress import Log, server_lines
from colonnade.model.site import Role, Site
from colonnade.observe.run_probes import run_probes
from colonnade.operations.caches import CLEARED, clear_stale, mark_stale, require_none_stale, try_clear_stale
from colonnade.operations.database_servers import server_with_role
from colonnade.operations.opening.lock import site_lock
from colonnade.operations.opening.run_record import recorded_run
from colonnade.operations.recover.act import Repair
from colonnade.operations.recover.decide import Action, Step, foreseen_steps, next_step
from colonnade.operations.recover.promote import Takeover
from colonnade.operations.recover.promotion import Promotion, describe_loss, describe_plan
from colonnade.operations.recover.read import read_state, still_running
from colonnade.operations.recover.state import Member, State
from colonnade.operations.recover.survey import BUCKET, Survey
from colonnade.operations.selection import require_lost_servers
from colonnade.operations.session import Session
from colonnade.remote.fleet import Fleet, open_fleet
from colonnade.remote.waiting import Wait, Waiting, waiting_for

POLL_SECONDS = 1.0
# Seconds for a step to take effect. A primary's lease of 20 s may have to end first.
EFFECT_SECONDS = 90.0
THEN_HARMLESS = "Where it is needed afterwards, etcd and Patroni are started, and Patroni is resumed."
HARMLESS = (Action.START_ETCD, Action.START_PATRONI, Action.RESUME)
VOTING = (Role.DB, Role.ETCD, Role.CACHE)


async def recover(
    session: Session, lost: Collection[str] = (), *, yes: bool = False, without_archive: bool = False
) -> tuple[str, int]:
    """Repair the cluster until the site takes writes.

    Returns the primary, and how many steps it took. `lost` are the servers that are given up for good.
    """
    site = session.site
    require_lost_servers(site, lost)

    async def confirm() -> None:
        if not yes:
            options = [
                *(f"--lost {name}" for name in sorted(lost)),
                *(["--without-archive"] if without_archive else []),
            ]
            await session.operator.ask("Go on?", again=" ".join(["colonnade recover", *options]))

    async with open_fleet(site.servers, site.access) as fleet, recorded_run(site, fleet, "recover"):
        for error in fleet.failures.values():
            session.log(f"{error.where}: {error.problem}")
        return await Recovery(session.layout(), fleet, frozenset(lost), session.log, confirm, without_archive).run()


@dataclass(frozen=True)
class Recovery:
    layout: Layout
    fleet: Fleet
    lost: frozenset[str]
    """As the operator has declared them."""
    log: Log
    confirm: Callable[[], Awaitable[None]]
    """Raises UserError unless the operator agrees, and instead of a second question."""
    without_archive: bool = False
    _agreed: set[object] = field(default_factory=set)
    """What the question has covered: the essence of each foreseen step, and the harmless actions."""

    async def run(self) -> tuple[str, int]:
        """Take steps until none is needed.

        Returns the primary and the number of steps, or raises UserError if a write does not commit afterwards.
        """
        async with site_lock(self._servers_left(), self.layout.vault, self.fleet, "recover", log=self.log):
            done: list[Step] = []
            while True:
                with self._waiting("the state of the servers") as waiting:
                    step, state = await self._settled_step(done[-1] if done else None, waiting)
                if step is None:
                    break
                await (self._promote(step, state) if step.survivors else self._take(step, state))
                done.append(step)
                # Valkey may have got its primary back in this step.
                await try_clear_stale(self.layout.site, self.fleet)
            stale = await clear_stale(self.layout.site, self.fleet, self.log)
            with self._waiting("a write to succeed"):
                primary = await self._committing_primary()
            require_none_stale(stale)
            return primary, len(done)

    def _waiting(self, what: str) -> AbstractContextManager[Waiting]:
        return waiting_for(server_lines(self.log), self.layout.site.name, what)

    def _servers_left(self) -> Site:
        """Return the site with only the servers that answer: the majority for the usual lock may be lost."""
        site = self.layout.site
        left = replace(site, servers=tuple(server for server in site.servers if server.name in self.fleet.remotes))
        if not left.with_role(Role.DB) or not left.with_role(Role.ETCD):
            hint = "bring one back; or put new servers into the spec, and see docs/disasters.md"
            raise UserError(site.name, "no server of the database or of etcd answers", hint, exit_code=Exit.UNREACHABLE)
        return left

    async def _settled_step(self, last: Step | None, waiting: Waiting) -> tuple[Step | None, State]:
        """Give the site time to heal, and the last step time to act. Returns the step still needed, and the state."""
        seen: tuple[object, ...] = ()
        wait = Wait(0, POLL_SECONDS)
        while True:
            state = await read_state(self.layout, self.fleet, self.lost)
            if (step := next_step(state, self.lost)) is None:
                return None, state
            is_repeated = last is not None and (step.action, step.servers) == (last.action, last.servers)
            patience = EFFECT_SECONDS if is_repeated else step.after
            # Writes need not wait for the copy of a replica.
            progress = [] if step.action is Action.WITHOUT_REPLICA else [m for m in state.members if m.progress]
            if (now := (step.finding, *(member.progress for member in progress))) != seen:
                seen, wait = now, Wait(patience, POLL_SECONDS)
                waiting.what = _awaited(progress, is_repeated=is_repeated)
                if patience and not is_repeated and not progress:
                    self.log(f"{step.finding}; waiting up to {patience:.0f} s for that to end by itself")
            # The same finding may lead to a step on other servers.
            wait.seconds = patience
            if not await wait.pause():
                if is_repeated or step.action is Action.FAIL:
                    hint = "colonnade logs -u patroni -u etcd" if is_repeated else step.plan
                    raise UserError(self.layout.site.name, step.finding, hint)
                return step, state

    async def _take(self, step: Step, state: State) -> None:
        """Announces the step, asks for confirmation unless it is agreed already, and carries it out."""
        if _essence(step) in self._agreed:
            self.log(f"Now: {step.plan}.")
        else:
            self.log(f"Found: {step.finding}.\nNext: {step.plan}. {step.risk}".rstrip())
            if step.risk:
                await self._require_lost()
            if step.action not in self._agreed:
                await self._confirmed_state(step, state)
        with self._waiting("the servers to take this step"):
            await Repair(self.layout, self.fleet, self.lost).carry_out(step)

    async def _promote(self, step: Step, state: State) -> None:
        """Says what a promotion loses, and asks. Until then it only reads."""
        self.log(f"Found: {step.finding}.")
        await self._require_lost()
        places = [] if step.has_all_commits else self._archive_places(state)
        survey = Survey(self.layout.postgres, self.fleet, step.survivors, places)
        with self._waiting("the search for the last commit"):
            announced = await survey.promotion()
        plan = ". Then ".join(filter(None, (describe_plan(announced), step.plan)))
        self.log(f"Next: {plan}. {step.risk}")
        state = await self._confirmed_state(step, state, _loss(step, announced, state))
        takeover = Takeover(self.layout, self.fleet, state, self.lost, self.log)
        with self._waiting("the database to stop"):
            await takeover.hold_patroni()
        # Until Patroni was stopped, the WAL could still grow.
        with self._waiting("the search for the last commit"):
            promotion = await survey.promotion()
        if announced.end.is_ahead_of(promotion.end):
            raise UserError(self.layout.site.name, "less WAL is left than a moment ago", "run the command again")
        await takeover.replay(promotion)
        if not step.has_all_commits:
            # Before Patroni's keys: until then, a repeated command comes here again.
            await takeover.skip_lost_numbers(promotion)
            await mark_stale(self.layout.site, self.fleet, self.layout.site.apps)
            await try_clear_stale(self.layout.site, self.fleet)
        if step.action is Action.NEW_ETCD:
            await takeover.new_etcd(step.servers[0], promotion)
        else:
            await takeover.write_keys(promotion)
        with self._waiting(f"{promotion.survivor.name} to start as the primary"):
            await takeover.start_patroni(promotion)

    def _archive_places(self, state: State) -> list[str]:
        site = self.layout.site
        if self.without_archive or not backup_servers(site):
            return []
        if site.option(BackupOptions).bucket:
            return [BUCKET]
        return [member.name for member in state.members if member.has_repository]

    async def _confirmed_state(self, step: Step, before: State, loss: str = "") -> State:
        """Ask about the step and those that must follow it, and return the state afterwards.

        Raises UserError if that state calls for another step.
        """
        foreseen = foreseen_steps(step, before, self.lost)
        for line in filter(None, (*(f"Then: {later.plan}. {later.risk}" for later in foreseen), THEN_HARMLESS, loss)):
            self.log(line)
        await self.confirm()
        self._agreed.update(map(_essence, foreseen), HARMLESS)
        # The operator may have read for minutes.
        with self._waiting("the state of the servers"):
            state = await read_state(self.layout, self.fleet, self.lost)
        now = next_step(state, self.lost)
        if now is None or _essence(now) != _essence(step):
            raise UserError(self.layout.site.name, "the site has changed meanwhile", "run the command again")
        return state

    async def _require_lost(self) -> None:
        """Raise UserError unless each unreachable member is declared lost and is really off.

        A server that only this computer cannot reach may be the primary of a site that serves.
        """
        site = self.layout.site
        away = [name for name in self.fleet.failures if any(map(site.by_name[name].has, VOTING))]
        with self._waiting("a sign of life of the lost servers"):
            running = await still_running(site, self.fleet, away)
        if running:
            problem = "does not answer SSH, but its database or etcd answers other servers; nothing was changed"
            hint = "turn it off at your provider, or repair its SSH"
            raise UserError(" and ".join(running), problem, hint, exit_code=Exit.UNREACHABLE)
        if undeclared := [name for name in away if name not in self.lost]:
            options = " ".join(f"--lost {name}" for name in sorted({*self.lost, *away}))
            hint = f"bring it back; or make sure that it is off, then: colonnade recover {options}"
            problem = "cannot be reached, and is not declared lost; this step was not done"
            raise UserError(" and ".join(undeclared), problem, hint, exit_code=Exit.UNREACHABLE)

    async def _committing_primary(self) -> str:
        """Waits until a primary takes commits, and returns its name."""
        names = self.fleet.reached(self.layout.with_role(Role.DB))
        wait = Wait(EFFECT_SECONDS, POLL_SECONDS)
        while True:
            readings = await run_probes(self.layout, self.fleet, names)
            primary = server_with_role(readings, ("primary",)) or ""
            commits = next((reading for reading in readings.get(primary, ()) if reading.name == "commits"), None)
            if commits and (commits.status is Status.OK or commits.facts.serves):
                return primary
            problem = commits.text if commits else "there is no primary"
            await wait.pause_or_raise(UserError(primary, problem, "colonnade status"))


def _awaited(progressing: Collection[Member], *, is_repeated: bool) -> str:
    """Returns the words for what the recovery is waiting for."""
    if progressing:
        return " and ".join(f"{member.name} ({member.progress})" for member in progressing)
    return "the last step to take effect" if is_repeated else "the site to heal by itself"


def _loss(step: Step, promotion: Promotion, state: State) -> str:
    """Returns the text that says which commits the promotion loses."""
    if step.has_all_commits:
        return "No acknowledged commit is lost."
    loss = describe_loss(promotion, datetime.now(UTC), state.cluster.position if state.cluster else 0)
    return f"{CLEARED}\n{loss}"


def _essence(step: Step) -> tuple[object, ...]:
    """Returns what the operator agrees to."""
    return step.action, step.servers, step.survivors, step.has_all_commits
