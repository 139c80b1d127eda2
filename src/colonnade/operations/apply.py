"""Brings the servers to the design: read, plan, confirm, execute. What an apply refuses is in apply_guards.py."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, replace
from functools import partial
from time import perf_counter

from colonnade.apply.decommission.execute import Decommission
from colonnade.apply.execute import Execution
from colonnade.model.layout import Layout
from colonnade.model.plan import Change, Plan
from colonnade.model.progress import Progress
from colonnade.model.revision import PATH as REVISION
from colonnade.model.spec_history import changes_to, only_finished
from colonnade.operations.apply_guards import (
    NOTHING_ALLOWED,
    Allowed,
    CheckedPlan,
    checked_plan,
    raise_first,
    require_no_other_apply,
    require_same_plan,
)
from colonnade.operations.backup.bucket import bucket_error
from colonnade.operations.deploy.files.fetch_programs import fetch_programs
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.restart import apply_settings
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.deploy.visitors.visitor_errors import read_visitors, report_errors
from colonnade.operations.opening.last_apply import record_apply, record_beginning
from colonnade.operations.opening.opening import lock_site
from colonnade.operations.opening.stale_spec import stale_spec_error, with_this_apply
from colonnade.operations.operator import Preview
from colonnade.operations.operator_access import admit_operators
from colonnade.operations.removed_developers import removing_developers
from colonnade.operations.session import Session
from colonnade.operations.site_state import SiteState, read_site_state, read_warnings
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.spec.secrets.store import store_vault
from colonnade.upgrade.migrations import run_migrations


@dataclass(frozen=True)
class Applied(Preview):
    """The result of an apply. `seconds` is its whole duration, and an empty plan has changed nothing."""

    stands_by: bool = False


async def apply(
    session: Session,
    allowed: Allowed = NOTHING_ALLOWED,
    *,
    yes: bool = False,
    agreed: Plan | None = None,
    deployed_next: Collection[str] = (),
) -> Applied:
    """Reads, plans, confirms, executes. Raises UserError on any failure, after every server's has been logged.

    `agreed` is a plan of `show_apply` that the operator has confirmed: this asks nothing, and refuses any other plan.
    The apps in `deployed_next` keep their generation: a deploy follows, and brings their settings along.
    """
    started = perf_counter()
    async with read_site_state(session) as state:
        checked = await checked_plan(session, state, replace(allowed, removals=True))
        if checked.plan.changes:
            has_asked = await _confirm(session, state, checked.plan, started, yes, agreed)
            async with removing_developers(session, state):
                await _lock_and_execute(session, state, checked, deployed_next, read_again=has_asked)
        elif not state.failures:
            # A failed apply may have locked out a developer whose line is back.
            async with removing_developers(session, state):
                await _close_unfinished(session, state)
        await admit_operators(session, state)
    return Applied(session.site, checked.plan, perf_counter() - started, len(state.actual), state.stands_by)


async def show_apply(session: Session, allowed: Allowed = NOTHING_ALLOWED) -> Plan:
    """Shows and returns the plan of `apply`, for a command whose question covers more than that. Changes nothing."""
    started = perf_counter()
    async with read_site_state(session) as state:
        plan = (await checked_plan(session, state, replace(allowed, removals=True))).plan
        if plan.changes:
            await _show(session, state, plan, started)
    return plan


async def preview_apply(session: Session) -> None:
    """Raises what `apply_under_lock` would raise before its first change, and shows the edits that it would apply.

    An operation that applies calls this before its question. It changes nothing, and needs no lock.
    """
    started = perf_counter()
    async with read_site_state(session) as state:
        plan = (await checked_plan(session, state, NOTHING_ALLOWED)).plan
        if plan.changes and (keys := _edited_keys(session, state)):
            session.log(f"This also applies the pending edits of the spec to {session.site.name}: {', '.join(keys)}")
            await _show(session, state, plan, started)
        elif plan.changes:
            session.log(f"This also finishes what is pending on {session.site.name}.")
            session.operator.show_summary(plan)


async def apply_under_lock(session: Session) -> None:
    """Applies within an operation that has the site's lock and was agreed to. It removes nothing."""
    async with read_site_state(session) as state:
        checked = await checked_plan(session, state, NOTHING_ALLOWED)
        if not checked.plan.changes:
            return
        if keys := _edited_keys(session, state):
            session.log(f"applying the pending edits of the spec to {session.site.name}: {', '.join(keys)}")
        if checked.plan.data_notes:
            session.operator.show_summary(checked.plan)
        async with removing_developers(session, state):
            await execute(session, state, checked.plan)
        await _try_bucket(session, checked.try_bucket_from)


def _edited_keys(session: Session, state: SiteState) -> list[str]:
    """Returns the keys of the spec that have changed since the last complete apply, if the servers remember that."""
    history = only_finished(state.history)
    return list(changes_to(history, session.loaded.values)) if history else []


def _subject(session: Session, state: SiteState, plan: Plan) -> str:
    """Returns what the timeline says about this apply: the keys that it changes, without their values."""
    if not only_finished(state.history):
        return "the whole spec"
    secrets = ["the secrets file"] if any(REVISION in change.target.split() for change in plan.changes) else []
    return ", ".join([*_edited_keys(session, state), *secrets]) or "no change of the spec"


async def _warn(session: Session, state: SiteState) -> None:
    for warning in await read_warnings(session, state):
        session.log(f"warning: {warning}")


async def _show(session: Session, state: SiteState, plan: Plan, started: float) -> None:
    await _warn(session, state)
    session.operator.show_plan(Preview(session.site, plan, perf_counter() - started, len(state.actual)))


async def _confirm(
    session: Session, state: SiteState, plan: Plan, started: float, yes: bool, agreed: Plan | None
) -> bool:
    """Raises UserError unless the operator agrees to the plan. Returns whether that took a question."""
    if agreed:
        require_same_plan(session, agreed, plan)
        return False
    if yes:
        await _warn(session, state)
        session.operator.show_summary(plan)
        return False
    await _show(session, state, plan, started)
    await session.operator.ask("Apply?")
    return True


async def _lock_and_execute(
    session: Session, state: SiteState, checked: CheckedPlan, deployed_next: Collection[str], *, read_again: bool
) -> None:
    """Executes the plan under the site's lock, then reports visitors' errors. `read_again` refuses a changed plan."""
    plan = checked.plan
    async with lock_site(session, state.fleet, "apply", record="apply", subject=_subject(session, state, plan)):
        await require_no_other_apply(session, state)
        if read_again:
            async with read_site_state(session) as now:
                require_same_plan(session, plan, now.plan())
        store_vault(session.loaded, session.vault)
        visitors = await read_visitors(_serving_apps(state))
        await execute(session, state, plan, deployed_next)
    await report_errors(visitors, "apply", session.log)
    await _try_bucket(session, checked.try_bucket_from)


def _serving_apps(state: SiteState) -> list[AppServers]:
    """Returns the servers of each app that has a release for visitors. A standby has no visitors."""
    if state.stands_by:
        return []
    layout = state.design.layout
    deployed = {name for server in state.actual.values() for name in server.releases}
    return [AppServers(layout, state.fleet, app) for app in layout.site.apps if app.name in deployed]


async def _try_bucket(session: Session, server: Remote | None) -> None:
    if server and (error := await bucket_error(session.site, session.vault, server)):
        session.log(f"warning: the site makes no backups: {error}")


async def _close_unfinished(session: Session, state: SiteState) -> None:
    """Records that the servers match this spec after a failed apply, whose changes would otherwise stop colleagues."""
    history = state.history
    if history == only_finished(history) or stale_spec_error(session.loaded, history):
        return
    async with lock_site(session, state.fleet, "apply"):
        await require_no_other_apply(session, state)
        await record_apply(state.fleet, state.design.servers, state.spec, with_this_apply(session.loaded, history))


async def execute(session: Session, state: SiteState, plan: Plan, deployed_next: Collection[str] = ()) -> None:
    """Fetches programs, migrates, carries out the plan, and records the apply. Raises the first failure."""
    fetch_programs(plan, state.actual)
    history = with_this_apply(session.loaded, state.history)
    await record_beginning(state.fleet, state.design.servers, state.actual, history)
    await run_migrations(state.design.layout.site, state.fleet, state.actual, session.log)
    with session.operator.apply_progress(plan) as progress:
        roll_out = partial(_roll_out, session, state.fleet, progress, deployed_next)
        if state.removals:
            decommission = Decommission(state.transition, state.design, state.removals, state.fleet, progress, roll_out)
            failures = await decommission.run(state.actual)
        else:
            failures = await Execution(state.design, plan, state.fleet, progress, roll_out).run()
    raise_first(session, failures.values())
    await record_apply(state.fleet, state.design.servers.keys() - state.failures.keys(), state.spec, history)


async def _roll_out(
    session: Session,
    fleet: Fleet,
    progress: Progress,
    left_out: Collection[str],
    layout: Layout,
    name: str,
    changes: list[Change],
) -> None:
    """Rolls out the app's settings on the changes' servers, unless the app is in `left_out`, and reports the step."""
    on = [change.server for change in changes]
    if name not in left_out:
        app = next(app for app in layout.site.apps if app.name == name)
        releases = Releases(AppServers(layout, fleet, app), session.visitor_cas, progress.note)
        only_stopping = [change.server for change in changes if change.action == "stop"]
        await apply_settings(releases, [layout.site.by_name[server] for server in on], only_stopping)
    for server in on:
        progress.step(
            server, f"{name} gets its settings with the deploy" if name in left_out else f"generation of {name}"
        )
