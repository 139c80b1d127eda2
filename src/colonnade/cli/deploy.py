"""`colonnade deploy`: builds the app's bundle here and ships it to the site."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Callable, Coroutine, Sequence
from dataclasses import asdict, replace
from functools import partial
from typing import Annotated, Any

import typer

from colonnade.build.bundle import Bundle
from colonnade.cli.common.app_option import AppsOption, selected_apps
from colonnade.cli.common.developer import own_developer
from colonnade.cli.common.first_certificate import with_authority
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption, YesOption
from colonnade.cli.common.session import (
    Session,
    check_addresses,
    log,
    lower_priority,
    open_session,
    print_json,
    terminal,
)
from colonnade.cli.output import rehearsal
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.plan import Plan
from colonnade.operations import apply as applying
from colonnade.operations.apply_guards import Allowed
from colonnade.operations.deploy import deploy as operation
from colonnade.operations.deploy.access.connect import Deployer, bundles
from colonnade.operations.deploy.access.deploy_key import DeployKey, take_deploy_key
from colonnade.operations.deploy.deploy import Deployed, Options
from colonnade.operations.deploy.preflight import Questions, SettingsDiffer, foresee_steps_back, refuse_steps_back
from colonnade.operations.deploy.record.step_back import StepBack, announce
from colonnade.operations.rehearse import rehearse as rehearsing
from colonnade.spec.checks.unanswered import refuse_unanswered

ReachableOption = Annotated[
    bool, typer.Option("--reachable", help="skip servers that cannot be reached; they keep their release")
]
AgainOption = Annotated[
    bool, typer.Option("--again", help="start new workers even if nothing has changed since the live release")
]
ApplyOption = Annotated[
    bool, typer.Option("--apply", help="apply the spec too: the app's changed settings start together with the release")
]
OverwriteOption = Annotated[
    bool,
    typer.Option("--overwrite", help="with --yes, also deploy a checkout that lacks the live commit"),
]
RehearseOption = Annotated[
    bool, typer.Option("--rehearse", help="only try the migration, on a throwaway copy of the database")
]
VERSION = 1

Built = Sequence[tuple[App, Bundle]]
RunDeploy = Callable[[Options], Coroutine[Any, Any, None]]


def show_deployed(done: Deployed) -> None:
    if done.shipped:
        print(f"{done.app}: release {done.release} is live, {done.seconds:.1f} s")
    else:
        print(f"{done.app}: release {done.release} is live already; nothing was shipped")


def deploy(
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    app: AppsOption = None,
    reachable: ReachableOption = False,
    again: AgainOption = False,
    apply: ApplyOption = False,
    yes: YesOption = False,
    overwrite: OverwriteOption = False,
    rehearse: RehearseOption = False,
    output: OutputOption = "text",
) -> None:
    """Build a release and deploy it, one server at a time. Rolls back if it is unhealthy."""
    key = take_deploy_key(file, environment, terminal()) or own_developer(file, environment, app, needs_code=True)
    if key and (rehearse or apply):
        verb, who = "rehearse" if rehearse else "apply", "a deploy key" if isinstance(key, DeployKey) else "a developer"
        raise UserError(f"--{verb}", f"{who} cannot {verb}", "run it as an operator", exit_code=Exit.USAGE)
    if rehearse and apply:
        raise UserError("--apply", "a rehearsal changes nothing", "leave out one of the two", exit_code=Exit.USAGE)
    if key:
        check_addresses(key.loaded)
    session = key or open_session(file, environment)
    refuse_unanswered(session.loaded.path)
    if isinstance(session, Session):
        lower_priority(session)
        if apply:
            session = with_authority(session, yes=yes)
        if rehearse:
            _rehearse(session, selected_apps(session.site, app), reachable, output)
            return
    deployed = list[Deployed]()
    report = deployed.append if output == "json" else show_deployed
    try:
        built = bundles(session, key.apps(app) if key else selected_apps(session.site, app))
        ask = may_ask(session, yes)
        # A lab has one operator, who may switch branches.
        refuse = not (ask or overwrite or session.loaded.is_lab)
        options = Options(reachable, again, questions=Questions(ask=ask, refuse=refuse))
        run = partial(operation.deploy, session, built, on_live=report)
        plan = None if apply else _deploy_or_offer(session, run, options)
        if isinstance(session, Session) and (apply or plan):
            _apply_and_deploy(session, built, run, options, plan, yes=yes)
    finally:
        # Also of the apps that are live when the next one fails.
        if output == "json":
            print_json({"version": VERSION, "apps": [asdict(done) for done in deployed]})


def may_ask(deployer: Deployer, yes: bool) -> bool:
    """Returns whether a person is at a terminal. A job with a deploy key may have a terminal that nobody reads."""
    return not isinstance(deployer, DeployKey) and sys.stdin.isatty() and not yes


async def _confirm_both(session: Session, built: Built, allowed: Allowed) -> tuple[Plan, list[StepBack]]:
    """Asks once for the apply and the deploy, and returns what the operator has agreed to."""
    plan = await applying.show_apply(session, allowed)
    if not plan.changes:
        return plan, []
    steps_back = await foresee_steps_back(session, built, allowed.unreachable)
    await announce(session.operator, *steps_back, ask=False)
    await session.operator.ask("Apply, and deploy without that commit?" if steps_back else "Apply and deploy?")
    return plan, steps_back


def _deploy_or_offer(deployer: Deployer, run: RunDeploy, options: Options) -> Plan | None:
    """Deploys with the live settings. If the operator wants the spec's settings instead, returns the agreed plan."""
    offer_apply = options.questions.ask and isinstance(deployer, Session)
    questions = replace(options.questions, offer_apply=offer_apply, on_differences=_warn_of_differences)
    try:
        asyncio.run(run(replace(options, questions=questions)))
    except SettingsDiffer:
        if isinstance(deployer, Session) and (plan := _offer_apply(deployer, Allowed(unreachable=options.reachable))):
            return plan
        asyncio.run(run(options))
    return None


def _apply_and_deploy(
    session: Session, built: Built, run: RunDeploy, options: Options, plan: Plan | None, *, yes: bool
) -> None:
    """Applies the spec, and deploys with its settings. `plan` is the plan that the operator has accepted, if any."""
    allowed = Allowed(unreachable=options.reachable)
    steps_back: list[StepBack] = []
    if options.questions.ask and not plan:
        plan, steps_back = asyncio.run(_confirm_both(session, built, allowed))
    if options.questions.refuse:
        refuse_steps_back(asyncio.run(foresee_steps_back(session, built, options.reachable)))
    names = [app.name for app, _ in built]
    asyncio.run(applying.apply(session, allowed, yes=yes, agreed=plan, deployed_next=names))
    questions = replace(options.questions, agreed=steps_back, on_differences=_refuse_differences)
    asyncio.run(run(replace(options, applied=True, questions=questions)))


def _offer_apply(session: Session, allowed: Allowed) -> Plan | None:
    """Shows the plan, and returns it if the operator accepts it."""
    try:
        plan = asyncio.run(applying.show_apply(session, allowed))
    except UserError as error:
        log(f"warning: they cannot be applied now: {error}")
        asyncio.run(session.operator.ask("Deploy without them?"))
        return None
    return plan if session.operator.offer("Apply this together with the release?") else None


def _warn_of_differences(app: App, names: list[str]) -> None:
    log(f"warning: a deploy leaves out these changes to {app.spec_name}: {', '.join(names)}")
    log("  an operator makes them live with colonnade apply, or together with a release: colonnade deploy --apply")


def _refuse_differences(app: App, names: list[str]) -> None:
    problem = f"the servers have other settings than this spec: {', '.join(names)}; nothing was deployed"
    raise UserError(app.spec_name, problem, "colonnade plan shows whether a colleague has applied meanwhile")


def _rehearse(session: Session, apps: Sequence[App], reachable: bool, output: str) -> None:
    """Builds and rehearses the apps, and prints the results. Exits with a failure unless all have passed."""
    built = bundles(session, rehearsing.require_rehearsable(session, apps))
    results = asyncio.run(rehearsing.rehearse(session, built, reachable=reachable))
    if output == "json":
        print_json({"version": VERSION, "rehearsals": [asdict(result) for result in results]})
    else:
        print("\n".join(map(rehearsal.as_text, results)))
    if not all(result.passed for result in results):
        raise typer.Exit(Exit.FAILED)


async def deploy_apps(session: Session, built: list[tuple[App, Bundle]]) -> None:
    await operation.deploy(session, built, on_live=show_deployed)
