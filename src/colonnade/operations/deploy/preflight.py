"""What a deploy checks and asks before it changes anything."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass

from colonnade.build.bundle import Bundle
from colonnade.components.app.api import differences, fingerprints
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.progress import silent
from colonnade.operations.deploy.access.connect import Deployer, open_apps
from colonnade.operations.deploy.record.fleet_state import AppState, ServerAppState
from colonnade.operations.deploy.record.step_back import StepBack, announce, older_checkout
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.session import Session


class SettingsDiffer(Exception):
    """Nothing was deployed: the operator is to be offered an apply, without the site's lock."""


@dataclass(frozen=True, slots=True)
class Questions:
    """What a deploy may ask the operator. By default it asks nothing."""

    ask: bool = False
    """The operator has to confirm a deploy from a checkout that lacks the live commit."""
    refuse: bool = False
    """Nobody can be asked, so such a deploy is refused."""
    agreed: Collection[StepBack] = ()
    """What the operator has confirmed already."""
    offer_apply: bool = False
    """Changed settings raise SettingsDiffer, unless an older checkout needs the command's only question."""
    on_differences: Callable[[App, list[str]], None] = silent
    """Takes the names of an app's settings that the deploy leaves out. It may raise an error."""


@dataclass(frozen=True, slots=True)
class AppDeploy:
    """The deploy of one app."""

    app: App
    bundle: Bundle
    releases: Releases
    state: AppState
    """The servers when the command began."""

    @property
    def app_servers(self) -> list[ServerAppState]:
        return [state for state in self.state.all if state.server in self.releases.servers.apps]


async def survey_apps(built: Sequence[tuple[App, Bundle]], all_releases: Sequence[Releases]) -> list[AppDeploy]:
    """Reads what the servers have of each app."""
    deploys = []
    for (app, bundle), releases in zip(built, all_releases, strict=True):
        deploys.append(AppDeploy(app, bundle, releases, await releases.servers.survey()))
    return deploys


async def ask_questions(
    deployer: Deployer, deploys: Sequence[AppDeploy], questions: Questions, *, applied: bool
) -> list[StepBack]:
    """Raises an error unless the deploy may begin. Returns the steps back that it has announced."""
    has_differences = False
    for deploy in deploys:
        if names := _differences(deployer, deploy.app, deploy.app_servers, applied):
            questions.on_differences(deploy.app, names)
            has_differences = True
    steps_back = [step for step in _steps_back(deploys) if step not in questions.agreed]
    if questions.refuse:
        refuse_steps_back(steps_back)
    if questions.offer_apply and has_differences and not steps_back:
        raise SettingsDiffer
    for deploy in deploys:
        deploy.releases.servers.require_packages(deploy.app_servers)
    await announce(deployer.operator, *steps_back, ask=questions.ask)
    return steps_back


def refuse_steps_back(steps_back: Iterable[StepBack]) -> None:
    """Raises UserError if the deploy would undo a live commit."""
    for step in steps_back:
        hint = f"{step.hint}; to undo them: colonnade deploy --overwrite"
        raise UserError("", f"{step.problem}; nothing was deployed", hint, exit_code=Exit.NEEDS_CONFIRMATION)


async def foresee_steps_back(session: Session, built: Sequence[tuple[App, Bundle]], reachable: bool) -> list[StepBack]:
    """Returns the live commits that a deploy would undo, as far as that can be known before an apply."""
    steps: list[StepBack] = []
    for app, bundle in built:
        # The servers may lack the app so far. The deploy looks again.
        with suppress(UserError):
            async with open_apps(session, "deploy", [app], reachable) as all_releases:
                steps += _steps_back(await survey_apps([(app, bundle)], all_releases))
    return steps


def _steps_back(deploys: Iterable[AppDeploy]) -> list[StepBack]:
    steps = (older_checkout(deploy.app, deploy.state, deploy.bundle.release) for deploy in deploys)
    return [step for step in steps if step]


def _differences(deployer: Deployer, app: App, states: Iterable[ServerAppState], applied: bool) -> list[str]:
    """Names the settings in which the spec differs from what the release would get on some server."""
    wanted = fingerprints(app, deployer.vault.value if isinstance(deployer, Session) else None)
    names: list[str] = []
    for state in states:
        settings = state.settings_for(app.runtime, applied=applied)
        if settings and settings["fingerprints"]:
            names += differences(wanted, settings["fingerprints"])
    return list(dict.fromkeys(names))
