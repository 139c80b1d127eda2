"""What an apply refuses. Every apply takes its plan from `checked_plan`, also within a rotation or a takeover."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field

from colonnade.apply.preconditions import (
    require_database_known,
    require_free_ports,
    require_no_removals,
    require_same_addresses,
    require_supported_debian,
    require_voters_stay,
)
from colonnade.apply.preflight.app_packages import require_app_packages
from colonnade.apply.preflight.inspect import review_servers
from colonnade.apply.standby import require_partner_known, require_same_servers
from colonnade.apply.stored_data.refusals import Intent
from colonnade.design.ports import require_distinct_ports
from colonnade.errors import UserError
from colonnade.model.plan import Plan
from colonnade.model.site import Site
from colonnade.operations.backup.new_bucket import require_bucket
from colonnade.operations.backup.passphrase import require_same_passphrase
from colonnade.operations.detached import require_none_removed
from colonnade.operations.opening.last_apply import has_other_records, older_colonnade_error
from colonnade.operations.opening.secrets_revision import require_newest
from colonnade.operations.opening.stale_spec import stale_spec_error
from colonnade.operations.opening.unfinished_restore import require_no_restore
from colonnade.operations.operator_access import require_safe_access
from colonnade.operations.selection import selected_app
from colonnade.operations.session import Session
from colonnade.operations.site_state import SiteState, require_all, require_room, review_data
from colonnade.remote.connection import Remote


@dataclass(frozen=True)
class Allowed:
    """What the operator has allowed an apply. By default every guard holds."""

    removals: bool = False
    """To remove servers, roles and apps. Only `colonnade apply` shows such a plan and asks about it."""
    unreachable: bool = False
    """To leave out servers that do not answer."""
    overwrite: bool = False
    """To undo applied changes that the spec lacks, or those of a newer colonnade."""
    untried_bucket: bool = False
    """To configure a new bucket that takes no writes."""
    lost_data: bool = False
    """To leave the present data behind, because a restore replaces all data afterwards."""
    intent: Intent = field(default_factory=Intent)


NOTHING_ALLOWED = Allowed()


def stated_intent(site: Site, new_apps: Iterable[str], copied_uploads: Iterable[str]) -> Intent:
    """Return the intent with the apps' names on the servers. Raises UserError for an app that the spec lacks."""
    return Intent(*(frozenset(selected_app(site, name).name for name in names) for names in (new_apps, copied_uploads)))


@dataclass(frozen=True)
class CheckedPlan:
    plan: Plan
    try_bucket_from: Remote | None = None
    """The server that tries a new bucket after the apply, if only the apply opens the way to the bucket."""


async def checked_plan(session: Session, state: SiteState, allowed: Allowed) -> CheckedPlan:
    """Return the plan with its notes on data. Raises UserError if a guard refuses it. Changes nothing."""
    await _guard_site(session, state, allowed)
    plan = state.plan()
    if not plan.changes:
        return CheckedPlan(plan)
    await _guard_spec(session, state, allowed)
    if not allowed.lost_data:
        plan, refusals = await review_data(session, state, plan, allowed.intent)
        raise_first(session, refusals)
    await _guard_changes(session, state, plan)
    if allowed.untried_bucket:
        return CheckedPlan(plan)
    return CheckedPlan(plan, await require_bucket(state.design.layout, state.fleet, state.actual, plan))


async def _guard_site(session: Session, state: SiteState, allowed: Allowed) -> None:
    """Raise UserError unless a plan for these servers can be trusted."""
    site, actual = session.site, state.actual
    without_them = ", or continue without them: colonnade apply --reachable" if allowed.removals else ""
    require_all(session, state, f"bring them back{without_them}", allowed.unreachable)
    require_distinct_ports(site, state.design.layout.facts)
    require_supported_debian(state.design, actual)
    await require_newest(site, session.vault, state.fleet)
    await require_no_restore(site, state.fleet)
    require_database_known(state.design, actual)
    require_voters_stay(site, actual)
    require_same_addresses(site, actual)
    require_partner_known(site, actual, stands_by=state.stands_by, overwrite=allowed.overwrite)
    if state.stands_by:
        require_same_servers(site, actual)


async def _guard_spec(session: Session, state: SiteState, allowed: Allowed) -> None:
    """Raise UserError unless this operator may apply this spec with this command."""
    if error := older_colonnade_error(session.site, state.actual):
        if not allowed.overwrite:
            raise error
        session.log(f"warning: {error.where}: {error.problem}")
    if error := stale_spec_error(session.loaded, state.history):
        if not allowed.overwrite:
            raise error
        session.log(f"warning: {error.detail}")
    if not allowed.removals:
        require_no_removals(session.site, state.actual, state.removals)
    await require_safe_access(session, state)


async def _guard_changes(session: Session, state: SiteState, plan: Plan) -> None:
    """Raise UserError unless the servers can take these changes."""
    await require_none_removed(session.site, state.fleet, plan)
    require_free_ports(state.design, state.actual)
    await require_ready_servers(session, state, plan)
    await require_room(session, state, plan)
    await require_app_packages(state.design, state.fleet, state.actual, session.log)
    await require_same_passphrase(state.design, state.fleet, plan)


async def require_ready_servers(session: Session, state: SiteState, plan: Plan) -> None:
    """Make the checks of `check --connect`. Raise UserError for a lockout or a certain failure, and log the rest."""
    refusals, warnings = await review_servers(state.design, state.fleet, state.actual, plan, try_ports=True)
    raise_first(session, refusals)
    for warning in warnings:
        session.log(f"warning: {warning}")


def require_same_plan(session: Session, agreed: Plan, now: Plan) -> None:
    """Raise UserError if the plan has changed: a colleague may apply or deploy while the operator reads it."""
    if now.changes != agreed.changes:
        raise _outdated_plan(session)


async def require_no_other_apply(session: Session, state: SiteState) -> None:
    """Raise UserError unless the history against which the spec was checked is still the site's. Needs the lock."""
    if await has_other_records(state.fleet, state.actual):
        raise _outdated_plan(session)


def _outdated_plan(session: Session) -> UserError:
    """Returns the error for servers that have changed since the plan was made."""
    text = "the servers have changed since this plan was made; nothing was changed"
    return UserError(session.site.name, text, "colonnade apply, and read the new plan")


def raise_first(session: Session, errors: Iterable[UserError]) -> None:
    """Raise the first error, if there is one, after logging the others."""
    errors = list(errors)
    for error in errors[1:]:
        session.log(f"error: {error}")
    if errors:
        raise errors[0]
