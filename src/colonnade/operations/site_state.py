"""The servers as they are, the design for them, and the plan that leads from one to the other."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, replace

from colonnade.apply.database_notes import database_notes
from colonnade.apply.decommission.plan import (
    Removal,
    plan_additions,
    plan_removals,
    removal_changes,
    shrinking_servers,
    site_during_removal,
)
from colonnade.apply.facts import known_facts
from colonnade.apply.members import version_changes
from colonnade.apply.read import read
from colonnade.apply.side_effects import failover_default_change, moved_workers
from colonnade.apply.stored_data.lowered_limits import lowered_limits
from colonnade.apply.stored_data.notes import data_notes
from colonnade.apply.stored_data.read import read_inventory
from colonnade.apply.stored_data.refusals import Intent, refusals
from colonnade.design import design
from colonnade.design.plan_notes import memory_warnings
from colonnade.errors import Exit, UserError
from colonnade.model.actual import Actual
from colonnade.model.design import Design
from colonnade.model.plan import Plan
from colonnade.model.spec_history import History, only_finished
from colonnade.operations.opening.last_apply import last_apply, newest_history
from colonnade.operations.serving_site import stands_by
from colonnade.operations.session import Session
from colonnade.operations.uploads.room import require_room_for_uploads
from colonnade.remote.fleet import Fleet, open_fleet
from colonnade.spec.secrets.store import doubtful_certificates
from colonnade.upgrade.migrations import plan_with_migrations
from colonnade.upgrade.review import review_upgrade


@dataclass(frozen=True)
class SiteState:
    """The servers as they are, and the design for them."""

    fleet: Fleet
    design: Design
    actual: dict[str, Actual]
    """Also of removed servers, where they answer."""
    failures: dict[str, UserError]
    """Of the spec's servers."""
    transition: Design
    """With the removed servers and roles, as long as something of theirs runs."""
    removals: tuple[Removal, ...]
    spec: str
    """Digest of what the spec says."""
    stands_by: bool = False

    @property
    def history(self) -> History:
        """Returns the newest history of applies that any server has."""
        return newest_history(server.manifest.get("last_apply") for server in self.actual.values())

    def plan(self) -> Plan:
        """Returns everything that an apply will do, including removals of servers."""
        plan = plan_with_migrations(self.design, self.actual, self.stands_by)
        additions = plan_additions(self.transition, self.design, self.actual).changes if self.removals else ()
        changes = tuple(change for removal in self.removals for change in removal_changes(removal))
        admissions = tuple(change for change in additions if change.server not in self.design.servers)
        changes = (*plan.changes, *admissions, *changes)
        changes = changes or tuple(version_changes(self.design.layout.site.servers, self.actual))
        return replace(plan, changes=changes, last_apply=last_apply(self.actual, self.spec))


async def review_data(session: Session, state: SiteState, plan: Plan, intent: Intent) -> tuple[Plan, list[UserError]]:
    """Return the plan with notes on data and on an upgrade, and the reasons for which `apply` refuses it."""
    if not plan.changes:
        return plan, []
    inventory = await read_inventory(session.site, state.fleet, state.actual)
    limits = lowered_limits(only_finished(state.history), session.loaded.values)
    notes = (*data_notes(session.site, inventory), *limits)
    upgrade, of_upgrade = await review_upgrade(state.design.layout, session.loaded.values, state.fleet, state.actual)
    return replace(plan, data_notes=notes, upgrade=upgrade), [*refusals(session.site, inventory, intent), *of_upgrade]


async def read_warnings(session: Session, state: SiteState) -> list[str]:
    """Returns the warnings that go with a plan.

    They cover certificates that browsers refuse, apps that do not serve meanwhile, databases that stay as they are,
    defaults that change, and servers that are too small.
    """
    layout, certificates = state.design.layout, doubtful_certificates(session.loaded, session.vault)
    change = failover_default_change(session.site, state.actual)
    return [
        *(str(problem.error(session.loaded.positions)) for problem in certificates),
        *moved_workers(layout, state.actual),
        *await database_notes(layout, state.fleet, state.actual),
        *([change] if change else []),
        # Machines of a lab share this computer's memory.
        *(memory_warnings(layout) if not session.loaded.is_lab else ()),
    ]


@asynccontextmanager
async def read_site_state(session: Session) -> AsyncIterator[SiteState]:
    """Connects, reads, designs."""
    site = session.site
    async with AsyncExitStack() as stack:
        fleet = await stack.enter_async_context(open_fleet(site.servers, site.access))
        # Most runs find what the last one has measured: the design for that is made while the servers answer.
        (actual, failures), expected = await asyncio.gather(read(fleet), asyncio.to_thread(session.known_design))
        if servers := [server for name, server in shrinking_servers(site, actual).items() if name not in site.by_name]:
            others = await stack.enter_async_context(open_fleet(servers, site.access))
            actual |= (await read(others))[0]
            fleet = replace(fleet, remotes={**fleet.remotes, **others.remotes})
        facts = known_facts(session.loaded.state, actual)
        target = expected if expected.layout.facts == facts else design(site, session.vault, facts)
        grown = site_during_removal(site, actual)
        transition = target if grown == site else design(grown, session.vault, facts)
        yield SiteState(
            fleet,
            target,
            actual,
            failures,
            transition,
            plan_removals(transition, target, actual),
            session.loaded.digest,
            await stands_by(session, fleet, actual),
        )


def require_all(session: Session, state: SiteState, hint: str, reachable: bool = False) -> None:
    """Raises UserError unless all servers have answered. With `reachable`, one is enough."""
    for error in state.failures.values():
        session.log(f"{'warning' if reachable else 'error'}: {error}")
    if not state.failures or (reachable and state.actual):
        return
    problem = f"{', '.join(state.failures)} cannot be reached; nothing was changed"
    raise UserError("", problem, hint, exit_code=Exit.UNREACHABLE)


async def require_room(session: Session, state: SiteState, plan: Plan) -> None:
    # Machines of a lab have no disks of their own.
    if not session.loaded.is_lab:
        await require_room_for_uploads(session.site, state.fleet, state.actual, plan)
