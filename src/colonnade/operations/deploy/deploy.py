"""Deploys a release of each app. An operator and a deploy key take the same steps; connect.py has the difference."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass, replace
from time import perf_counter

from colonnade.components.app.api import differences, fingerprints
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import TransferProgress, silent
from colonnade.operations.deploy.build.bundle import Bundle
from colonnade.operations.deploy.connect import Deployer, open_apps
from colonnade.operations.deploy.fleet_state import AppState, ServerAppState
from colonnade.operations.deploy.migration import Migration
from colonnade.operations.deploy.release_copies import save_in_bucket
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.rollout import Checks
from colonnade.operations.deploy.step_back import StepBack, announce, older_checkout
from colonnade.operations.opening.run_record import recorded_run
from colonnade.operations.session import Session

OnDifferences = Callable[[App, list[str]], None]
"""Takes the names of an app's settings that the deploy leaves out, before anything changes. It may raise an error."""


class SettingsDiffer(Exception):
    """Nothing was deployed: the operator is to be offered an apply, without the site's lock."""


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


async def deploy(
    deployer: Deployer,
    built: Iterable[tuple[App, Bundle]],
    *,
    reachable: bool = False,
    again: bool = False,
    applied: bool = False,
    ask: bool = False,
    offer: bool = False,
    agreed: Collection[StepBack] = (),
    migrated: Collection[App] = (),
    on_differences: OnDifferences = silent,
    on_live: Callable[[Deployed], None] = silent,
) -> None:
    """Deploys one app after the other. A UserError ends the deploy; the apps before it stay live.

    A release gets the live settings, or with `applied` those that an `apply` has just left on the servers.
    With `ask`, the operator has to confirm a deploy from a checkout that lacks the live commit, unless that
    step is `agreed`. With `offer`, changed settings raise SettingsDiffer, unless such a step needs the one question.
    The databases of the apps in `migrated` have their release's migration, and perhaps later migrations.
    """
    started, site, built = perf_counter(), deployer.site, list(built)
    async with open_apps(deployer, "deploy", [app for app, _ in built], reachable) as all_releases:
        app_states = [await own.servers.survey() for own in all_releases]
        surveys = [
            (own.servers, [server for server in state.all if server.server in own.servers.apps])
            for own, state in zip(all_releases, app_states, strict=True)
        ]
        differs = False
        for servers, states in surveys:
            if names := _differences(deployer, servers.app, states, applied):
                on_differences(servers.app, names)
                differs = True
        steps_back = [step for step in _steps_back(built, app_states) if step not in agreed]
        if offer and differs and not steps_back:
            raise SettingsDiffer
        for servers, states in surveys:
            servers.require_packages(states)
        await announce(deployer.operator, *steps_back, ask=ask)
        # A question or another app's deploy takes time, after which the servers are surveyed again.
        recent = None if steps_back else next(iter(app_states), None)
        for (app, bundle), releases in zip(built, all_releases, strict=True):
            fleet = releases.servers.fleet
            async with recorded_run(site, fleet, "deploy", f"release {bundle.release}", app=app.name) as run:
                sending = deployer.operator.transfer_progress()
                live = await make_live(
                    releases,
                    bundle,
                    sending,
                    again=again,
                    applied=applied,
                    migrate=app not in migrated,
                    surveyed=recent,
                )
                recent = None
                run.subject = f"release {live}" if live else "its release was live already"
            seconds = round(perf_counter() - started, 1)
            # Also a release that was live already: the bucket may be newer, or a deploy was interrupted here.
            await save_in_bucket(deployer, releases, replace(bundle, release=live or bundle.release))
            on_live(Deployed(app.name, live or bundle.release, live is not None, seconds, bundle.private))


async def foresee_steps_back(session: Session, built: Sequence[tuple[App, Bundle]], reachable: bool) -> list[StepBack]:
    """Returns the live commits that a deploy would undo, as far as that can be known before an apply."""
    steps: list[StepBack] = []
    for app, bundle in built:
        # The servers may lack the app so far. The deploy looks again.
        with suppress(UserError):
            async with open_apps(session, "deploy", [app], reachable) as all_releases:
                steps += _steps_back([(app, bundle)], [await all_releases[0].servers.survey()])
    return steps


def _steps_back(built: Sequence[tuple[App, Bundle]], states: Sequence[AppState]) -> list[StepBack]:
    return [
        step
        for (app, bundle), state in zip(built, states, strict=True)
        if (step := older_checkout(app, state, bundle.release))
    ]


def _differences(deployer: Deployer, app: App, states: Iterable[ServerAppState], applied: bool) -> list[str]:
    """Names the settings in which the spec differs from what the release would get on some server."""
    wanted = fingerprints(app, deployer.vault.value if isinstance(deployer, Session) else None)
    used = (state.settings_for(app.runtime, applied=applied) for state in states)
    known = (settings["fingerprints"] for settings in used if settings and settings["fingerprints"])
    return list(dict.fromkeys(name for live in known for name in differences(wanted, live)))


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
            return None
        bundle = replace(bundle, release=secrets.token_hex(6))
    record = await releases.ship(bundle, state, sending, again=again)
    async with releases.intend(state, "deploy", record, () if applied else state.with_old_settings) as intent:
        app, first = releases.servers.app, state.in_order[0].server.name
        settings = state.generations(bundle.release, app.runtime, applied=applied)[first].settings
        if migrate:
            record["irreversible"] = await Migration(releases.servers, releases.log, settings).run(state, intent)
        checks = Checks(app.start, app.canary if intent.base else 0, judge_pages=True, judge_processes=True)
        if intent.base and (applied or intent.base != intent.target):
            checks = replace(checks, watch=app.watch)
        await releases.roll_out(state, intent, checks, applied=applied)
    return bundle.release
