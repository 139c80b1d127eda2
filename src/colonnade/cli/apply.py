"""`colonnade apply`: brings the servers to the design."""

from __future__ import annotations

import asyncio
from pathlib import Path
from time import perf_counter
from typing import Annotated

import typer

from colonnade.apply.decommission.execute import Decommission
from colonnade.apply.execute import Execution
from colonnade.apply.last_apply import record_apply
from colonnade.apply.lock import site_lock
from colonnade.apply.preconditions import require_database_known, require_free_ports, require_supported_debian
from colonnade.apply.run_metrics import recorded_run
from colonnade.apply.secrets_revision import require_newest
from colonnade.apply.shared_cache import require_same_members
from colonnade.apply.unfinished_restore import require_no_restore
from colonnade.apply.uploads_room import require_room_for_uploads
from colonnade.cli.common.confirmation import confirm
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.common.session import Session, log, open_session
from colonnade.cli.common.site_state import SiteState, log_warnings, read_site_state
from colonnade.cli.output.plan import as_text, summary
from colonnade.errors import Exit, UserError
from colonnade.model.plan import Plan
from colonnade.release.fetch_programs import fetch_programs
from colonnade.spec.checks.unanswered import refuse_unanswered
from colonnade.spec.environments import LAB
from colonnade.spec.secrets.store import store_vault

ReachableOption = Annotated[bool, typer.Option("--reachable", help="skip servers that cannot be reached")]


def apply(
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    yes: YesOption = False,
    reachable: ReachableOption = False,
) -> None:
    """Configure the servers as the spec says. A serving site changes one failure domain at a time."""
    session = open_session(file, environment)
    refuse_unanswered(session.loaded.path)
    asyncio.run(converge(session, yes, reachable))


def reapply(file: Path, environment: str | None, yes: bool) -> None:
    """For a spec that was changed a moment ago."""
    asyncio.run(converge(open_session(file, environment), yes))


async def converge(session: Session, yes: bool, reachable: bool = False) -> None:
    """Reads, plans, asks, executes. UserError on any failure, after every server's has been reported."""
    started = perf_counter()
    async with read_site_state(session) as state:
        require_all(state, "bring them back, or continue without them: colonnade apply --reachable", reachable)
        require_supported_debian(state.design, state.actual)
        await require_newest(session.site, session.vault, state.fleet)
        await require_no_restore(session.site, state.fleet)
        require_database_known(state.design, state.actual)
        plan = state.plan()
        if not plan.changes:
            print(as_text(session.site, plan, perf_counter() - started, len(state.actual)))
            return
        require_same_members(session.site, state.actual)
        require_free_ports(state.design, state.actual)
        if session.loaded.environment != LAB:
            # Machines of a lab have no disks of their own.
            await require_room_for_uploads(session.site, state.fleet, state.actual, plan)
        _confirm(session, state, plan, perf_counter() - started, yes)
        lock = site_lock(session.site, session.vault, state.fleet, "apply")
        async with lock, recorded_run(session.site, state.fleet, "apply"):
            if not yes:
                await _require_same(session, plan)
            store_vault(session.loaded, session.vault)
            await execute(state, plan)
    print(f"{session.site.name}: applied {len(plan.changes)} changes in {perf_counter() - started:.1f} s")


async def converge_with(session: Session) -> None:
    """The same for a verb that has the site's lock and was agreed to."""
    async with read_site_state(session) as state:
        require_all(state, "bring them back")
        if (plan := state.plan()).changes:
            await execute(state, plan)


def require_all(state: SiteState, hint: str, reachable: bool = False) -> None:
    for error in state.failures.values():
        log(f"{'warning' if reachable else 'error'}: {error}")
    if not state.failures or (reachable and state.actual):
        return
    problem = f"{', '.join(state.failures)} cannot be reached; nothing was changed"
    raise UserError("", problem, hint, exit_code=Exit.UNREACHABLE)


def _confirm(session: Session, state: SiteState, plan: Plan, seconds: float, yes: bool) -> None:
    """Shows the plan and asks, unless --yes is set or nothing is disturbed."""
    log_warnings(session, state)
    if yes:
        log(summary(plan))
        return
    log(as_text(session.site, plan, seconds, len(state.actual)))
    confirm("Apply?")


async def _require_same(session: Session, plan: Plan) -> None:
    """UserError if the plan has changed: a colleague may apply or deploy while the operator reads it."""
    async with read_site_state(session) as state:
        if state.plan().changes != plan.changes:
            text = "the servers have changed since this plan was made; nothing was changed"
            raise UserError(session.site.name, text, "colonnade apply, and read the new plan")


async def execute(state: SiteState, plan: Plan) -> None:
    # Here, not above: rich takes 0.15 s to load, and an apply with nothing to do shows no progress.
    from colonnade.cli.output.apply_progress import ApplyProgress

    fetch_programs(plan, state.actual)
    with ApplyProgress(plan) as progress:
        if state.removals:
            decommission = Decommission(
                state.transition, state.design, state.removals, state.fleet, progress.report, progress.report_activity
            )
            outcome = await decommission.run(state.actual)
        else:
            outcome = await Execution(state.design, plan, state.fleet, progress.report, progress.report_activity).run()
    if not outcome.failures:
        await record_apply(state.fleet, state.design.servers, state.spec)
        return
    first, *others = outcome.failures.values()
    for error in others:
        log(f"error: {error}")
    raise first
