"""The numbered migrations of what servers store. `plan` names those that are due, and `apply` runs them.

A server's own state says whether a migration is due, so an interrupted apply runs it again, and a finished apply
never does. Add a migration at the end, and never give a number out twice.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from colonnade.apply.plan import make_plan
from colonnade.model.actual import Actual
from colonnade.model.design import Design
from colonnade.model.layout import Layout
from colonnade.model.plan import Plan
from colonnade.model.site import Site
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet
from colonnade.upgrade.app_units import has_app_units, without_app_units
from colonnade.upgrade.plain_requests import sends_plain_requests, start_relays_first
from colonnade.upgrade.program_modules import has_program_modules, remove_modules_last
from colonnade.upgrade.shared_cache import convert_shared_cache, runs_shared_cache
from colonnade.upgrade.steps.app_units import adopt_apps


@dataclass(frozen=True)
class Migration:
    """Converts one kind of stored data: by a step before the plan, or by changes within the plan."""

    number: int
    title: str
    is_due: Callable[[Site, Actual], bool]
    """Whether a server still has the old form."""
    step: Callable[[list[str]], None] | None = None
    """Runs on each such server before the plan, with the names of the apps. It must be safe to run twice."""
    after_step: Callable[[Site, Actual], Actual] | None = None
    """The server as the step leaves it, if that matters to the plan."""
    replan: Callable[[Plan, Layout, Mapping[str, Actual]], Plan] | None = None
    """Adds changes that must come between those of the plan, or moves changes."""
    needs_all_servers: bool = False
    """No server may be missing, new or in other roles."""

    def __str__(self) -> str:
        return f"{self.number}: {self.title}"

    def servers(self, site: Site, actual: Mapping[str, Actual]) -> list[str]:
        """Returns the names of the servers on which the migration is due."""
        return [name for name, server in actual.items() if self.is_due(site, server)]


MIGRATIONS = (
    Migration(
        1,
        "each app gets a copy of the shared cache",
        lambda site, server: runs_shared_cache(server),
        replan=convert_shared_cache,
        needs_all_servers=True,
    ),
    Migration(
        2,
        "the running workers, processes and jobs of each app become a generation",
        has_app_units,
        step=adopt_apps,
        after_step=without_app_units,
        needs_all_servers=True,
    ),
    Migration(3, "the modules of each program become an archive", has_program_modules, replan=remove_modules_last),
    Migration(4, "requests to a command or an image get TLS", sends_plain_requests, replan=start_relays_first),
)


def due_migrations(site: Site, actual: Mapping[str, Actual]) -> list[Migration]:
    return [migration for migration in MIGRATIONS if migration.servers(site, actual)]


def plan_with_migrations(design: Design, actual: Mapping[str, Actual], stands_by: bool = False) -> Plan:
    """Returns the plan that follows `run_migrations`, with the changes of the migrations that have no step."""
    site = design.layout.site
    due, migrated = due_migrations(site, actual), dict(actual)
    for migration in due:
        if migration.after_step:
            migrated = {name: migration.after_step(site, server) for name, server in migrated.items()}
    plan = make_plan(design, migrated, stands_by)
    for migration in due:
        if migration.replan:
            plan = migration.replan(plan, design.layout, actual)
    return plan


async def run_migrations(site: Site, fleet: Fleet, actual: Mapping[str, Actual], log: Callable[[str], None]) -> None:
    """Runs the steps of the due migrations, each on all its servers at once. Needs the site's lock."""
    apps = [app.name for app in site.apps]
    for migration in due_migrations(site, actual):
        if migration.step:
            log(f"running migration {migration}")
            await _run_step(fleet, migration.servers(site, actual), migration.step, apps)


async def _run_step(fleet: Fleet, servers: list[str], step: Callable[[list[str]], None], apps: list[str]) -> None:
    await fleet.run_or_raise(lambda remote: ask(remote, step, apps), servers)
