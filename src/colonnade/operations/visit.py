"""Asks each app for its pages as a visitor does. `recover`, `restore` and `take-over` end with this."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from http import HTTPStatus

from colonnade.apply.drain.status import apps_in_maintenance
from colonnade.components.app.api import root
from colonnade.components.haproxy.api import own_headers
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.probe import Reading
from colonnade.model.progress import server_lines
from colonnade.model.site import Role, Site
from colonnade.observe.external_check import check_address
from colonnade.observe.routes import routed_addresses
from colonnade.operations.session import Session
from colonnade.operations.uploads.mounts import await_mounts
from colonnade.remote.fleet import Fleet, open_fleet
from colonnade.remote.waiting import Wait, waiting_for

# Seconds besides an app's `start`: systemd starts its workers after their uploads' mount has had its try.
SECONDS = 90.0
POLL_SECONDS = 1.0


@dataclass(frozen=True)
class Visit:
    """What visitors get. Its text is the last line of a command."""

    site: str
    answered: tuple[str, ...]
    """The apps that have answered."""
    left_out: tuple[str, ...] = ()
    """For each app that cannot be expected to answer, a line with the reason."""

    def __str__(self) -> str:
        if not self.answered:
            return "\n".join([f"visitors get no app of {self.site}", *self.left_out])
        apps = " and ".join(self.answered)
        serves = f"serves only {apps}" if self.left_out else "serves"
        return "\n".join([f"{self.site} {serves}: a visitor's request to {apps} was answered", *self.left_out])


async def connect_and_visit(session: Session, lost: Collection[str] = ()) -> Visit:
    """Runs `visit_apps` over new connections, and without the site's lock: a colleague's deploy may be what helps."""
    servers = [server for server in session.site.servers if server.name not in lost]
    async with open_fleet(servers, session.site.access) as fleet:
        return await visit_apps(session, fleet)


async def visit_apps(session: Session, fleet: Fleet, failed: Collection[App] = ()) -> Visit:
    """Wait until each app answers, and has its uploaded files. Raises UserError for the apps that do not.

    The requests go to the site's own addresses, whatever DNS says. Apps without a release or in maintenance are
    left out, and so are the apps in `failed`, of which the caller knows that they have not started.
    """
    site, released = session.site, await _released_apps(session.site, fleet)
    left_out = await _left_out(session, fleet, released)
    left_out |= {app: f"{app.spec_name} has not started" for app in failed}
    apps = [app for app in site.apps if app not in left_out]
    problems = await asyncio.gather(*(_await_answer(session, fleet, app) for app in apps))
    # A blank server gets its mounts from the next apply.
    in_use = Fleet({name: fleet.remotes[name] for name, names in released.items() if names})
    errors = [error for error in problems if error] or [*(await await_mounts(session, in_use, apps)).values()]
    if errors:
        first, *others = errors
        answered = [f"{app.spec_name} answers" for app, error in zip(apps, problems, strict=True) if not error]
        detail = "\n".join([*(f"{error.where}: {error.problem}" for error in others), *answered, *left_out.values()])
        raise UserError(first.where, first.problem, first.hint, detail=detail)
    return Visit(site.name, tuple(app.spec_name for app in apps), tuple(left_out.values()))


async def _released_apps(site: Site, fleet: Fleet) -> dict[str, list[str]]:
    """Return the apps that have a release, for each app server that answers."""
    script = "\n".join(f"[ ! -L {root(app)}/current ] || echo {app.name}" for app in site.apps)
    results, _ = await fleet.run_on(lambda remote: remote.run(script), fleet.reached(site.with_role(Role.APP)))
    return {name: result.text.split() for name, result in results.items() if not result.status}


async def _left_out(session: Session, fleet: Fleet, released: Mapping[str, list[str]]) -> dict[App, str]:
    """Return the apps that cannot be expected to answer, with the reason."""
    site, in_maintenance, reasons = session.site, await apps_in_maintenance(session.layout(), fleet), {}
    for app in site.apps:
        is_known = any(server.name in released for server in site.servers_of(app))
        if app.name in in_maintenance:
            reasons[app] = f"{app.spec_name} is in maintenance: colonnade maintenance off --app {app.spec_name}"
        elif is_known and not any(app.name in names for names in released.values()):
            reasons[app] = f"{app.spec_name} has no release: colonnade deploy --app {app.spec_name}"
    return reasons


async def _await_answer(session: Session, fleet: Fleet, app: App) -> UserError | None:
    """Return None as soon as the app answers at one of the site's addresses, or else why it does not."""
    site, servers = session.site, session.site.servers_of(app)
    wait = Wait(SECONDS + app.start if fleet.reached(servers) else 0, POLL_SECONDS)
    with waiting_for(server_lines(session.log), app.spec_name, "an answer to a visitor's request") as waiting:
        while all((problems := await _ask_everywhere(session, fleet, app)).values()):
            problem = next(iter(problems.values()))
            waiting.what = f"an answer to a visitor's request ({problem})"
            if not await wait.pause():
                return _no_answer(site, fleet, app, problems)
    for address, problem in problems.items():
        if problem:
            session.log(f"warning: {app.spec_name} does not answer at {address}: {problem}")
    return None


def _no_answer(site: Site, fleet: Fleet, app: App, problems: Mapping[str, str]) -> UserError:
    """Returns the error for an app that does not answer visitors, with a hint that fits the cause."""
    servers, hint = site.servers_of(app), f"colonnade status, and colonnade logs --app {app.spec_name}"
    if not fleet.reached(servers):
        names = " or ".join(server.name for server in servers)
        hint = f"bring {names} back, or give the app other servers in the spec, and run colonnade apply"
    address, problem = next(iter(problems.items()))
    return UserError(app.spec_name, f"does not answer visitors at {address}: {problem}", hint)


async def _ask_everywhere(session: Session, fleet: Fleet, app: App) -> dict[str, str]:
    """Return what is wrong with the app's pages at each address, which is nothing where they answer."""
    site = session.site
    # These addresses are lost with their load balancer.
    lost = {a for server in site.servers if server.name not in fleet.remotes for a in site.fixed_addresses(server)}
    addresses = [address for address in routed_addresses(site) if address not in lost] or routed_addresses(site)
    problems = await asyncio.gather(*(_ask_at(session, app, address) for address in addresses))
    return dict(zip(addresses, problems, strict=True))


async def _ask_at(session: Session, app: App, address: str) -> str:
    """Request `health` and the pages in `warm`, and judge them as a deploy does. Returns the first problem."""
    site, context = session.site, ssl.create_default_context(cadata=session.visitor_cas)
    host, headers = site.host_of(app), own_headers(site, session.vault)
    health = await check_address(address, host, app.health, context, headers)
    if not app.is_healthy(health.facts.status or 0):
        return _describe(app.health, health)
    for path in app.warm:
        page = await check_address(address, host, path, context, headers, app.timeout)
        if not page.facts.status or page.facts.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
            return _describe(path, page)
    return ""


def _describe(path: str, reading: Reading) -> str:
    """Says what the path has answered, or why it has not."""
    return f"{path} answers {reading.facts.status}" if reading.facts.status else f"{path}: {reading.text}"
