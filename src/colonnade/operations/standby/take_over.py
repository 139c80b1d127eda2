"""Makes a standby the site that serves: docs/design/standby.md. decide.py chooses the steps; this file takes them."""

from __future__ import annotations

import asyncio
import tempfile
from collections.abc import Awaitable, Callable, Iterable
from contextlib import AsyncExitStack
from dataclasses import dataclass, field, replace
from pathlib import Path
from time import time

from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import silent
from colonnade.onhost.steps.follower import Follower
from colonnade.onhost.steps.takeover_record import Takeover, newest
from colonnade.operations.apply import apply_under_lock, preview_apply
from colonnade.operations.backup.making import make_backups
from colonnade.operations.deploy.saved.release_terms import needs_migration
from colonnade.operations.opening.opening import lock_site
from colonnade.operations.serving_site import require_partner
from colonnade.operations.session import Session
from colonnade.operations.standby import apps, hand_over, promotion, texts, upgrade
from colonnade.operations.standby.caches import empty_caches
from colonnade.operations.standby.checks import accept_obstacles, read_obstacles
from colonnade.operations.standby.choices import most_advanced
from colonnade.operations.standby.decide import (
    Request,
    Step,
    next_record,
    remaining_steps,
    way_out,
    with_implied_options,
)
from colonnade.operations.standby.following import (
    await_any_follower,
    await_followers,
    require_following,
    require_same_database,
)
from colonnade.operations.standby.pair import Pair, offer_record, open_pair, stop_site
from colonnade.operations.standby.results import require_answers
from colonnade.operations.standby.situation import Situation, Stage
from colonnade.operations.visit import Visit, visit_apps
from colonnade.remote.waiting import Wait

VERB = "take-over"


@dataclass(frozen=True)
class Outcome:
    has_taken_over: bool
    """False if the site was the serving site before."""
    visit: Visit


async def take_over(
    session: Session,
    request: Request,
    on_switched: Callable[[], None] = silent,
    on_serving: Callable[[Visit], None] = silent,
) -> Outcome:
    """Returns once the site serves and has its first backup.

    `on_switched` is called when visitors are let in, and `on_serving` as soon as their requests are answered.
    """
    require_partner(session)
    async with AsyncExitStack() as stack:
        pair = await stack.enter_async_context(open_pair(session, VERB))
        situation, failures = await pair.settle()
        request = with_implied_options(situation, request)
        steps = remaining_steps(situation, request)
        if Step.STOP_SERVING in steps:
            # The loss of the old site, and so of its lock, must not end a takeover.
            await stack.enter_async_context(lock_site(pair.partner.session, pair.partner.fleet, VERB, stops=False))
            situation, failures = await pair.settle()
            steps = remaining_steps(situation, request)
        scratch = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="colonnade-")))
        run = _Run(pair, situation, request, scratch, on_switched, on_serving, failures)
        for index, step in enumerate(steps):
            try:
                with pair.own.waiting(texts.WAITS.get(step, "").format(old=situation.partner.name)):
                    await ACTIONS[step](run)
            except UserError as error:
                advice = "" if run.is_called_off else way_out(situation, request, steps[index:])
                raise texts.with_way_out(error, advice) from None
        return Outcome(Step.FINISH in steps, await visit_apps(session, pair.own.fleet))


@dataclass
class _Run:
    pair: Pair
    situation: Situation
    request: Request
    scratch: Path
    on_switched: Callable[[], None]
    on_serving: Callable[[Visit], None]
    failures: list[UserError]
    """They keep back neither the apps nor the first backup, and end the command after that."""
    saved: dict[App, apps.Saved | None] = field(default_factory=dict)
    """An app is missing while its saved release is unknown."""
    shipped: list[apps.Shipped] = field(default_factory=list)
    failed: list[App] = field(default_factory=list)
    is_called_off: bool = False

    def __post_init__(self) -> None:
        self.new, self.old = self.pair.own, self.pair.partner
        self.takeover, self.log = self.situation.takeover, self.new.session.log

    async def fetch_releases(self) -> None:
        self.saved = {app: await apps.load_release(self.new, app, self.scratch) for app in self.new.site.apps}

    async def try_releases(self) -> None:
        """Loads each app's saved release into `saved`. A failure is only a warning."""
        for app in self.new.site.apps:
            try:
                self.saved[app] = await apps.load_release(self.new, app, self.scratch)
            except UserError as error:
                self.log(f"warning: {app.spec_name}: {error.problem}")

    async def check_planned(self) -> None:
        """Checks both sites for a planned takeover, lets this site catch up, and asks for confirmation."""
        new, old, partner = self.new, self.old, self.situation.partner
        with new.waiting("the checks of both sites"):
            followers = require_following(partner.name, await new.followers())
            require_same_database(partner.name, followers, await hand_over.read_systems(old))
            if partner.stage is not Stage.HANDS_OVER:
                await hand_over.require_ready(old, new)
            await promotion.thaw(new)
        if not partner.is_marked:
            # The checks read what production has applied from its last heartbeat.
            await hand_over.catch_up(old, new)
        with new.waiting("the checks of both sites"):
            accept_obstacles(new, await read_obstacles(new, with_follower=False), ignore=self.request.ignore_checks)
            await apps.require_live(old, require_partner(new.session), self.saved)
            await preview_apply(new.session)
            if conversion := await self._announce_conversion():
                await upgrade.require_rehearsed(new, apps.release_names(self.saved))
        await self._confirm([*texts.before_planned(new.site, partner.name), *conversion])

    async def _announce_conversion(self) -> list[str]:
        """Returns a line for the operator if the partner has an older PostgreSQL."""
        if not await upgrade.with_older_data(self.new):
            return []
        return [texts.before_conversion(self.new.layout.postgres.version, self.old.site.name)]

    async def check_lost(self) -> None:
        """Checks this site for a takeover from a lost partner, and asks for confirmation. Thaws it on an error."""
        new, partner = self.new, self.situation.partner
        try:
            with new.waiting("the checks of this site"):
                followers = await self._usable_followers()
                await preview_apply(new.session)
                obstacles = await read_obstacles(new, with_follower=False)
                unsaved = await apps.find_unsaved(new, most_advanced(followers), self.saved)
                conversion = await self._announce_conversion()
            accept_obstacles(new, obstacles, ignore=True)
            for app, live in unsaved.items():
                instead = saved.bundle.release if (saved := self.saved[app]) else ""
                self.log("\n".join(texts.without_release(partner.name, app.spec_name, live, instead)))
            if problem := self.situation.bucket_problem:
                self.log(texts.without_bucket(partner.name, problem))
                self.log(texts.ONLY_IN_BUCKET)
            replayed = max(follower["replayed"] for follower in followers.values())
            await self._confirm(
                [*texts.before_lost(new.site, partner.name, replayed, time(), partner.running), *conversion]
            )
        except BaseException:
            await promotion.thaw(new)
            raise

    async def _usable_followers(self) -> dict[str, Follower]:
        """Waits for the followers, and returns them.

        Without the bucket any follower will do: nothing can repair it, and its data may be all that is left.
        """
        if self.request.without_bucket:
            return await await_any_follower(self.new, self.old.site.name)
        return await await_followers(self.new, self.old.site.name, lambda follower: "")

    async def confirm_call_off(self) -> None:
        """Asks for confirmation, then marks this site with the stage HANDS_OVER."""
        partner = self.situation.partner
        await self._confirm(texts.before_call_off(self.new.site.name, partner.name, partner.silent))
        # An interrupted call-off may have removed the marks already.
        await self.new.mark_stage(Stage.HANDS_OVER)

    async def _confirm(self, lines: Iterable[str]) -> None:
        """Prints the lines, and asks for confirmation unless `--yes` was given."""
        self.log("\n".join(lines))
        if not self.request.yes:
            await self.new.session.operator.ask("Go on?")

    async def send_releases(self) -> None:
        """Ships the saved releases. Once this site is chosen, a failure is noted instead of raised."""
        for app, saved in self.saved.items():
            try:
                self.shipped += await apps.ship(self.new, {app: saved})
            except UserError as error:
                if not self.situation.is_chosen:
                    raise
                self._note_failed_start(app, error)

    async def forget_old_state(self) -> None:
        await asyncio.gather(empty_caches(self.new), apps.skip_missed_jobs(self.new))
        # It is from a planned takeover, and the partner may have served again since.
        await upgrade.discard_conversion(self.new)

    async def convert(self) -> None:
        """Converts the data of an older PostgreSQL. After a failure, the old site serves again."""
        if not await upgrade.with_older_data(self.new):
            return
        try:
            await upgrade.convert_for_takeover(self.new)
        except UserError:
            # Both locks are held, so no record can have changed since the situation was read.
            if not self.situation.is_chosen:
                await hand_over.call_off(self.old, self.new)
                self.is_called_off = True
                self.log(f"{self.old.site.name} serves again, and has lost nothing")
            raise

    async def begin(self) -> None:
        """Marks on the new site that the takeover has begun."""
        await self.new.mark_stage(Stage.BEGUN)

    async def stop_partner(self) -> None:
        await self.new.route("hold")
        self.failures += await stop_site(self.old, self.situation.partner.not_stopped)

    async def record(self) -> None:
        """Writes the record that names this site. From here on there is no way back but another takeover."""
        situation, name = self.situation, self.new.site.name
        # `take-over --lost` and a call-off each hold the lock of their own site alone.
        current = await self.pair.read_situation(ask_bucket=not situation.bucket_problem)
        if (last := newest(situation.takeover, current.takeover)) and last != situation.takeover:
            problem = f"another take-over has chosen {last['serving']} meanwhile; this take-over has stopped"
            raise UserError(name, problem, "colonnade status")
        if current.bucket_problem and not self.request.without_bucket:
            raise UserError("backups.bucket", current.bucket_problem)
        situation = replace(situation, bucket_problem=situation.bucket_problem or current.bucket_problem)
        self.takeover = next_record(situation, self.request, time())
        await promotion.forget_choice(self.new)
        try:
            if not situation.bucket_problem:
                await self.pair.publish(self.takeover)
        except UserError as error:
            if not self.request.without_bucket:
                raise UserError("backups.bucket", error.problem) from None
            self.log(texts.without_bucket(self.old.site.name, error.problem))
        await self.new.remember(self.takeover)

    @property
    def record_in_force(self) -> Takeover:
        if not self.takeover:
            raise RuntimeError("this step comes only after the record")
        return self.takeover

    async def inform_partner(self) -> None:
        """Gives the record of the takeover to the old site's servers."""
        await offer_record(self.old, self.situation.partner, self.record_in_force)

    async def await_fence(self) -> None:
        """Gives an old site that still runs the time to read the record, and to stop."""
        wait = Wait(texts.FENCE_SECONDS, 0.5)
        while await wait.pause():
            pass

    async def choose_primary(self) -> None:
        replayed = await promotion.choose_primary(self.new)
        if self.record_in_force["lost"]:
            self.log(texts.after_last_replay(self.old.site.name, replayed))

    async def promote(self) -> None:
        """Stores the record on the new site, and starts its database with a primary."""
        await self.new.remember(self.record_in_force)
        await promotion.start_database(self.new, has_lost_commits=self.record_in_force["lost"])
        await self.new.mark_stage(Stage.DATABASE_RUNS)

    async def start_apps(self) -> None:
        """Starts each app that can start. The other apps serve, and a deploy may help."""
        new = self.new
        with new.waiting("the services to start"):
            await new.run_role("start")
            replayed = await promotion.replayed_until(new)
        for shipped in self.shipped:
            migrate = self.record_in_force["lost"] and needs_migration(shipped.saved_at, replayed)
            try:
                await apps.start(shipped, migrate=migrate)
            except UserError as error:
                self._note_failed_start(shipped.app, error)
        for app in (app for app in new.site.apps if app not in self.saved):
            try:
                await apps.require_deployed(new, app)
            except UserError as error:
                self._note_failed_start(app, error)

    def _note_failed_start(self, app: App, error: UserError) -> None:
        """Records and logs that an app has not started."""
        self.log(f"{app.spec_name} has not started: {error.problem}")
        self.failures.append(error)
        self.failed.append(app)

    async def admit_visitors(self) -> None:
        """Lets the load balancers serve, and requests each app's pages. A failure is kept for the end."""
        await self.new.route("serve")
        self.on_switched()
        try:
            self.on_serving(await visit_apps(self.new.session, self.new.fleet, self.failed))
        except UserError as error:
            self.log(f"warning: {error.where}: {error.problem}")
            self.failures.append(error)

    async def release_partner(self) -> None:
        """Marks the old site's data as handed over. A failure is only a warning."""
        try:
            await hand_over.release(self.old)
        except UserError as error:
            self.log(f"warning: {error.where}: {error.problem}. So stand-by will first export its database.")

    async def save_releases(self) -> None:
        """Saves the releases for the way back. A failure keeps back neither the other releases nor the backup."""
        for shipped in self.shipped:
            try:
                await apps.save(self.new, shipped, self.scratch)
            except UserError as error:
                self.failures.append(error)

    async def back_up(self) -> None:
        """Makes the first full backup of the site that now serves."""
        self.log("New writes can be restored once the first backup has ended.")
        await make_backups(self.new.site, self.new.databases, self.log, full=True)

    async def raise_failures(self) -> None:
        if self.failures:
            raise self.failures[0]

    async def end_without_backup(self) -> None:
        """Raises the first earlier failure, or else the error that the site has no backups."""
        name, problem = self.new.site.name, f"has no backups: {self.situation.bucket_problem}"
        if self.failures:
            self.log(f"warning: {name} {problem}")
            raise self.failures[0]
        raise UserError(name, problem, "give it a bucket, and run the command again")

    async def finish(self) -> None:
        """Runs what an apply had left for a primary."""
        new = self.new
        with new.waiting(texts.WAITS[Step.APPLY]):
            await apply_under_lock(new.session)
        for shipped in self.shipped:
            await apps.require_processes(shipped)
        await new.mark_stage(None)
        await promotion.forget_choice(new)


ACTIONS: dict[Step, Callable[[_Run], Awaitable[None]]] = {
    Step.CHECK_PLANNED: _Run.check_planned,
    Step.WIND_DOWN: lambda run: hand_over.wind_down(run.old, run.new),
    Step.STOP_SERVING: lambda run: hand_over.stop_serving(run.old, run.new),
    Step.CONVERT: _Run.convert,
    Step.RELEASE_PARTNER: _Run.release_partner,
    Step.REPLAY_ARCHIVE: lambda run: promotion.replay_archive(run.new, run.old.site.name),
    Step.TRY_REPLAY: lambda run: promotion.try_replay(run.new, run.old.site.name),
    Step.FREEZE: lambda run: promotion.freeze(run.new, restart=True),
    Step.CHECK_LOST: _Run.check_lost,
    Step.FORGET_OLD_STATE: _Run.forget_old_state,
    Step.STOP_PARTNER: _Run.stop_partner,
    Step.AWAIT_FENCE: _Run.await_fence,
    Step.APPLY: lambda run: apply_under_lock(run.new.session),
    Step.FETCH_RELEASES: _Run.fetch_releases,
    Step.TRY_RELEASES: _Run.try_releases,
    Step.SEND_RELEASES: _Run.send_releases,
    Step.BEGIN: _Run.begin,
    Step.RECORD: _Run.record,
    Step.INFORM_PARTNER: _Run.inform_partner,
    Step.CHOOSE_PRIMARY: _Run.choose_primary,
    Step.PROMOTE: _Run.promote,
    Step.START_APPS: _Run.start_apps,
    Step.ADMIT_VISITORS: _Run.admit_visitors,
    Step.OPEN_ARCHIVE: lambda run: promotion.open_archive(run.new),
    Step.SAVE_RELEASES: _Run.save_releases,
    Step.BACK_UP: _Run.back_up,
    Step.RAISE_FAILURES: _Run.raise_failures,
    Step.FINISH: _Run.finish,
    Step.END_WITHOUT_BACKUP: _Run.end_without_backup,
    Step.REQUIRE_ANSWERS: lambda run: require_answers(run.new),
    Step.CONFIRM_CALL_OFF: _Run.confirm_call_off,
    Step.OVERRULE_PARTNER: lambda run: run.old.remember(run.record_in_force),
    Step.SERVE_AGAIN: lambda run: hand_over.call_off(run.new, run.old),
}
