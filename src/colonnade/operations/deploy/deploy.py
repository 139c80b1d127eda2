"""Deploys a release of each app. An operator and a deploy key take the same steps; connect.py has the difference."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Collection, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field, replace
from time import perf_counter

from colonnade.build.bundle import Bundle
from colonnade.model.app import App
from colonnade.model.progress import TransferProgress, silent
from colonnade.operations.deploy.access.connect import Deployer, open_apps
from colonnade.operations.deploy.migrations.migration import Migration
from colonnade.operations.deploy.preflight import AppDeploy, Questions, ask_questions, survey_apps
from colonnade.operations.deploy.record.fleet_state import AppState
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.saved.release_copies import save_in_bucket
from colonnade.operations.deploy.servers.rollout import Checks
from colonnade.operations.deploy.visitors.visitor_errors import read_visitors, report_errors
from colonnade.operations.opening.run_record import recorded_run


@dataclass(frozen=True, slots=True)
class Options:
    reachable: bool = False
    """Skips the servers that cannot be reached."""
    again: bool = False
    """Starts new workers even if the release is live already."""
    applied: bool = False
    """Gives the release the settings that an `apply` has just left on the servers, instead of the live settings."""
    questions: Questions = field(default_factory=Questions)


@dataclass(frozen=True, slots=True)
class Deployed:
    """An app's release that is live on every server."""

    app: str
    release: str
    shipped: bool
    """False when it was live already."""
    seconds: float
    private: tuple[str, ...]
    """Files that stayed on this computer because they look private."""


DEFAULTS = Options()


async def deploy(
    deployer: Deployer,
    built: Sequence[tuple[App, Bundle]],
    options: Options = DEFAULTS,
    *,
    migrated: Collection[App] = (),
    on_live: Callable[[Deployed], None] = silent,
) -> None:
    """Deploys one app after the other. A UserError ends the deploy; the apps before it stay live.

    The apps in `migrated` run no migration, because their databases have it already.
    """
    started = perf_counter()
    async with open_apps(deployer, "deploy", [app for app, _ in built], options.reachable) as all_releases:
        deploys = await survey_apps(built, all_releases)
        steps_back = await ask_questions(deployer, deploys, options.questions, applied=options.applied)
        visitors = await read_visitors(step.releases.servers for step in deploys if step.state.live)
        for step in deploys:
            # A question or another app's deploy takes time, after which the servers are surveyed again.
            surveyed = step.state if step is deploys[0] and not steps_back else None
            shipped = await _deploy_app(deployer, step, options, surveyed, migrate=step.app not in migrated)
            seconds = round(perf_counter() - started, 1)
            live = shipped or step.bundle.release
            # Also a release that was live already: the bucket may be newer, or a deploy was interrupted here.
            await save_in_bucket(deployer, step.releases, replace(step.bundle, release=live))
            on_live(Deployed(step.app.name, live, shipped is not None, seconds, step.bundle.private))
        # Until its first release is live, all visitors of an app get errors.
        visitors += await read_visitors(step.releases.servers for step in deploys if not step.state.live)
        await report_errors(visitors, "deploy", deployer.operator.log)


async def _deploy_app(
    deployer: Deployer, step: AppDeploy, options: Options, surveyed: AppState | None, *, migrate: bool
) -> str | None:
    """Runs `make_live` for one app, and records that run on the site's timeline."""
    fleet = step.releases.servers.fleet
    async with recorded_run(deployer.site, fleet, "deploy", f"release {step.bundle.release}", app=step.app.name) as run:
        shipped = await make_live(
            step.releases,
            step.bundle,
            deployer.operator.transfer_progress(),
            again=options.again,
            applied=options.applied,
            migrate=migrate,
            surveyed=surveyed,
        )
        run.subject = f"release {shipped}" if shipped else "its release was live already"
    return shipped


async def make_live(
    releases: Releases,
    bundle: Bundle,
    sending: AbstractContextManager[TransferProgress],
    *,
    again: bool = False,
    applied: bool = False,
    migrate: bool = True,
    surveyed: AppState | None = None,
) -> str | None:
    """Sends, migrates and rolls out one release, and returns its name. Returns None if it was live already.

    With `again`, what is live already becomes a new release.
    """
    state = await releases.settle_unfinished(will_migrate=migrate, surveyed=surveyed)
    if state.complete(bundle.release, applied=applied):
        if not again:
            await releases.confirm_live(state, "deploy")
            return None
        bundle = replace(bundle, release=secrets.token_hex(6))
    record = await releases.ship(bundle, state, sending, again=again)
    async with releases.intend(state, "deploy", record, () if applied else state.with_old_settings) as intent:
        app = releases.servers.app
        first = state.in_order[0].server.name
        settings = state.generations(bundle.release, app.runtime, applied=applied)[first].settings
        if migrate:
            record["irreversible"] = await Migration(releases.servers, releases.log, settings).run(state, intent)
        checks = Checks(app.start, app.canary if intent.base else 0, judge_pages=True, judge_processes=True)
        if intent.base and (applied or intent.base != intent.target):
            checks = replace(checks, watch=app.watch)
        await releases.roll_out(state, intent, checks, applied=applied)
    return bundle.release
