"""Returns an app to a release that the servers still have. An operator and a deploy key take the same steps."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import partial

from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.site import Role, Server
from colonnade.operations.deploy.access.connect import Deployer, open_apps
from colonnade.operations.deploy.record.fleet_state import AppState
from colonnade.operations.deploy.record.history import irreversible_since, last_live, previous
from colonnade.operations.deploy.record.step_back import StepBack, announce, return_of_rolled_back
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.saved.release_copies import choose_in_bucket
from colonnade.operations.deploy.servers.rollout import Checks
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.deploy.servers.server_update import ProcessFailedOnServer
from colonnade.operations.deploy.visitors.visitor_errors import read_visitors, report_errors
from colonnade.operations.opening.run_record import recorded_run


async def rollback(
    deployer: Deployer,
    app: App,
    release: str | None = None,
    *,
    across: bool = False,
    reachable: bool = False,
    judge_processes: bool = True,
    ask: bool = False,
) -> str:
    """Rolls the app back, and returns the release that is live then.

    `across` passes an irreversible migration. With `ask`, the operator has to confirm a release that was itself
    rolled back.
    """
    warn = partial(announce, deployer.operator, ask=ask)
    async with open_apps(deployer, "rollback", [app], reachable) as (releases,):
        visitors = await read_visitors([releases.servers])
        async with recorded_run(deployer.site, releases.servers.fleet, "rollback", app=app.name) as run:
            live = await return_to(releases, release, across=across, judge_processes=judge_processes, on_step_back=warn)
            run.subject = f"release {live}"
            await choose_in_bucket(deployer, releases, live)
        await report_errors(visitors, "rollback", deployer.operator.log)
    return live


async def return_to(
    releases: Releases,
    release: str | None,
    *,
    across: bool,
    judge_processes: bool = True,
    on_step_back: Callable[[StepBack], Awaitable[None]] | None = None,
) -> str:
    """Rolls out a kept release, by default the release before the live one, and returns its name."""
    app, state = releases.servers.app, await releases.settle_unfinished()
    chosen = release or _release_before(releases, state)
    _require_kept(releases.servers, state, chosen)
    _require_runtime(app, state, chosen)
    _require_disk(app, state, chosen)
    _require_reversible(state, chosen, across)
    if state.complete(chosen):
        await releases.confirm_live(state, "rollback")
        return chosen
    if gone := _variables_gone(state, chosen):
        releases.log(f"warning: release {chosen} last ran with variables that are gone: {', '.join(gone)}")
    if on_step_back and (step_back := return_of_rolled_back(state, chosen)):
        await on_step_back(step_back)
    # The code first: with its static files alone, an app server would seem to have the release.
    for target, sources in _sources(releases.servers, state, chosen).items():
        releases.log(f"copying release {chosen} from {sources[0].name} to {target.name}")
        await releases.servers.copy_code(chosen, sources[0], target)
    await _copy_missing_static_files(releases.servers, state, chosen)
    record = {"release": chosen, "revision": state.kept[chosen].get("revision")}
    async with releases.intend(state, "rollback", record, state.with_old_settings) as intent:
        try:
            await releases.roll_out(state, intent, Checks(app.start, judge_processes=judge_processes))
        except ProcessFailedOnServer as error:
            hint = "to roll back without that process working: colonnade rollback --ignore-processes"
            raise UserError(error.where, error.problem, hint, detail=error.detail) from error
    return chosen


def _variables_gone(state: AppState, release: str) -> list[str]:
    """Returns the variables that are recorded with the release, and that an app server's settings now lack."""
    now = (server.settings_for(state.kept[release].get("runtime")) for server in state.with_release(Role.APP))
    before = set(state.kept[release].get("variables", ()))
    return sorted({name for settings in now if settings for name in before - set(settings["variables"])})


def _release_before(releases: Releases, state: AppState) -> str:
    """Returns the release that was live before this one. An unfinished deploy is undone, and a rollback finished."""
    if state.intent:
        return state.intent.target if state.intent.verb == "rollback" else state.intent.base
    chosen = previous(state.history, state.live, usable_releases(releases.servers, state))
    if (skipped := previous(state.history, state.live, state.kept)) != chosen:
        releases.log(f"warning: release {skipped} is skipped: some servers lack it, and this command cannot copy it")
    if chosen is None:
        raise UserError(releases.servers.app.name, "there is no release to roll back to", "see colonnade releases")
    return chosen


def usable_releases(servers: AppServers, state: AppState) -> list[str]:
    """Returns the releases that each app server has, or can get from another server."""
    return [release for release in state.kept if all(_sources(servers, state, release).values())]


def _sources(servers: AppServers, state: AppState, release: str) -> dict[Server, list[Server]]:
    """Returns for each app server that lacks the release the servers from which it can be copied."""
    apps = state.with_release(Role.APP)
    holders = [holder for holder in apps if release in holder.releases]
    return {
        target.server: [holder.server for holder in holders if servers.can_copy(holder, target)]
        for target in apps
        if release not in target.releases
    }


def _require_kept(servers: AppServers, state: AppState, release: str) -> None:
    """Raises unless each app server has the release, or can get it from another server."""
    usable = usable_releases(servers, state)
    if release in usable:
        return
    holders = [holder.server.name for holder in state.with_release(Role.APP) if release in holder.releases]
    problem = f"this release is only on {' and '.join(holders)}" if holders else "no app server has this release"
    kept = ", ".join(last_live(state.history, usable))
    hint = f"one that all of them keep: {kept}" if kept else "colonnade deploy"
    raise UserError(release, f"{problem}; nothing was changed", hint)


def _require_runtime(app: App, state: AppState, release: str) -> None:
    """Raises UserError if the release's workers would not start with the spec as it is now."""
    before = state.kept[release].get("runtime", app.runtime)
    if before != app.runtime:
        needed = {"image": "dockerfile or image", "command": "command", "python": "asgi or wsgi"}[before]
        problem = f"this release runs with {needed}, and the spec has something else; nothing was changed"
        hint = f"put {needed} back into [apps.{app.spec_name}], colonnade apply, then colonnade rollback"
        raise UserError(release, problem, hint)


def _require_disk(app: App, state: AppState, release: str) -> None:
    """Raises UserError if the release would write into a folder that is not the disk, and lose those writes."""
    if any(server.lacks_disk(app, release) for server in state.with_release(Role.APP) if release in server.releases):
        problem = "this release was built without the disk at its present path; nothing was changed"
        raise UserError(release, problem, "check its code out, and run colonnade deploy")


def _require_reversible(state: AppState, release: str, across: bool) -> None:
    """Raises if a rollback to the release crosses an irreversible migration, unless `across` allows that."""
    if (crossed := irreversible_since(state.history, release)) and not across:
        raise UserError(
            release,
            f"the migration of {', '.join(crossed)} is marked irreversible",
            "to roll back anyway: colonnade rollback --across-irreversible",
            exit_code=Exit.NEEDS_CONFIRMATION,
        )


async def _copy_missing_static_files(servers: AppServers, state: AppState, release: str) -> None:
    """Copies the release's static files to web servers that are newer than the release."""
    webs = state.with_release(Role.WEB)
    holders = [web.server for web in webs if release in web.releases]
    for web in webs if holders else ():
        if release not in web.releases:
            await servers.copy_static(release, holders[0], web.server)
