"""A developer's `status`. The servers answer only about the developer's app."""

from __future__ import annotations

from dataclasses import dataclass

from colonnade.model.app import App
from colonnade.model.site import Role
from colonnade.observe.app_verdict import judge_app
from colonnade.observe.detached import DetachedCommands, read_detached
from colonnade.observe.programs import Programs, read_programs
from colonnade.observe.visitors.status_verdict import WINDOW, Visitors, ignored_path, judge_visitors
from colonnade.onhost.steps.visitor_results import read_results
from colonnade.operations.deploy.access.developer import DeveloperKey
from colonnade.remote.agent import ask


@dataclass(frozen=True)
class AppStatus:
    app: App
    verdict: str
    reasons: list[str]
    visitors: Visitors | None
    """None if no web server has answered."""
    programs: Programs
    detached: DetachedCommands


async def read_app_status(developer: DeveloperKey, app: App) -> AppStatus:
    """Asks the web servers and the app servers about one app."""
    site = developer.site
    await developer.require_serving(app)
    async with developer.reach(app, (it for it in site.servers if it.roles & {Role.APP, Role.WEB})) as servers:
        fleet, health_paths = servers.fleet, {app.name: ignored_path(app)}
        app_servers = fleet.reached(site.with_role(Role.APP))
        programs = await read_programs(fleet, app_servers, [app], site.access.patience)
        detached = await read_detached(fleet, app_servers, site.access.patience)
        results, errors = await fleet.run_on(
            lambda remote: ask(remote, read_results, WINDOW, health_paths), fleet.reached(site.with_role(Role.WEB))
        )
    failures = (*fleet.failures.values(), *programs.failures, *errors.values())
    unseen = list(dict.fromkeys(f"{error.where}: {error.problem}" for error in failures))
    visitors = judge_visitors(app.name, list(results.values())) if results else None
    return AppStatus(app, *judge_app(app, programs, visitors, unseen), visitors, programs, detached)
