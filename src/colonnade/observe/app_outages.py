"""Judges outages that begin in an app: how bad each is, its likely cause, and the command that helps. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace

from colonnade.model.app import App
from colonnade.model.plurals import first_few
from colonnade.model.probe import Status
from colonnade.model.site import Site
from colonnade.observe.connections import Connection, command_to_end, lock_holder, running, usages
from colonnade.observe.late_probes import may_have_primary
from colonnade.observe.refusals import Refusal
from colonnade.observe.status import DEGRADED, DOWN, SERVING, SiteStatus, all_readings, primaries
from colonnade.observe.visitors.status_verdict import NEARLY_ALL, Tally, Visitors, front_page
from colonnade.onhost.lib.unit_names import is_worker

# Seconds. Ordinary queries, and their waits for locks, are over sooner.
LONG = 2.0
# One long query is a report or a backup.
MANY_QUERIES = 3
# As for the alert AppConnectionsFull.
FULL = 0.9
MOST_PATHS = 3
HEALTH_PAGE_FAILS = "pages answer, but the health page does not"


@dataclass(frozen=True, slots=True)
class AppOutage:
    app: str
    problem: str
    cause: str
    """Empty where the servers' own state explains the problem."""
    command: str
    is_total: bool


def troubled_apps(site: Site, status: SiteStatus, visitors: Mapping[str, Visitors]) -> dict[App, Tally | None]:
    """Returns the apps whose visitors get errors, with those failures, and the apps of which no worker answers."""
    troubled = {}
    for app in site.apps:
        failing = visitors[app.spec_name].failing if visitors else None
        is_silent = status.verdict == DOWN and _no_worker_answers(app, status) and _servers_serve(app, status)
        if (failing or is_silent) and app.name not in status.planned.maintenance:
            troubled[app] = failing
    return troubled


def doubted_apps(site: Site, status: SiteStatus, visitors: Mapping[str, Visitors]) -> list[App]:
    """Returns the apps that may be down although their servers serve. Their front pages decide that."""
    doubted = []
    for app in site.apps:
        failing = visitors[app.spec_name].failing if visitors else None
        if _is_down_by_health_page(site, status) or (failing and _looks_total(app, failing)):
            doubted.append(app)
    return doubted


def judge_apps(
    site: Site,
    status: SiteStatus,
    visitors: Mapping[str, Visitors],
    connections: Sequence[Connection],
    front_page_answers: Collection[App],
) -> tuple[SiteStatus, tuple[AppOutage, ...]]:
    """Returns the status with the verdict that visitors would give, and the outage of each app that has one."""
    # In an overload the proxy may refuse the request for the front page too.
    shedding = [app for app in site.apps if visitors and visitors[app.spec_name].is_shedding]
    answering = {*front_page_answers, *shedding}
    status = _with_answering_pages(site, status, answering)
    outages = []
    for app, failing in troubled_apps(site, status, visitors).items():
        refusal = visitors[app.spec_name].main_refusal if visitors else None
        cause, command = _likely_cause(site, status, app, connections, refusal)
        if failing:
            is_total = _looks_total(app, failing) and app not in answering
            outages.append(AppOutage(app.spec_name, _describe_failures(failing), cause, command, is_total))
        else:
            outages.append(AppOutage(app.spec_name, "no worker answers", cause, command, is_total=True))
    return _with_outages(status, outages), tuple(outages)


def _with_answering_pages(site: Site, status: SiteStatus, answering: Collection[App]) -> SiteStatus:
    """Raises the verdict to degraded if only health pages fail, and the pages of the apps answer."""
    if not _is_down_by_health_page(site, status) or not all(app in answering for app in _needed_apps(site)):
        return status
    return replace(status, verdict=DEGRADED, reasons=(HEALTH_PAGE_FAILS, *status.reasons))


def _describe_failures(failing: Tally) -> str:
    # Visitors choose the paths, and must not steer a terminal.
    paths = [path if path.isprintable() else ascii(path) for path in failing.paths]
    return f"{failing}: {first_few(paths, MOST_PATHS)}"


def _with_outages(status: SiteStatus, outages: Sequence[AppOutage]) -> SiteStatus:
    """Lowers the verdict. An outage with a cause of its own becomes the first reason."""
    first, last = [], []
    for outage in outages:
        if outage.cause:
            first += [f"{outage.app}: {outage.problem}", f"likely cause: {outage.cause}; try: {outage.command}"]
        else:
            last.append(f"{outage.app}: {outage.problem}")
    verdict = status.verdict
    if any(outage.is_total for outage in outages):
        verdict = DOWN
    elif outages and verdict == SERVING:
        verdict = DEGRADED
    return replace(status, verdict=verdict, reasons=(*first, *status.reasons, *last))


def _looks_total(app: App, failing: Tally) -> bool:
    """Returns whether the access log suggests that the site is down. A scanner on a quiet site can look the same."""
    # Without the front page, these may be the requests of one crawler for one broken page.
    has_front_page = f"GET {front_page(app)}" in failing.paths
    # A site is meant to serve without an app that has a disk.
    return failing.share >= NEARLY_ALL and has_front_page and not app.disk


def _is_down_by_health_page(site: Site, status: SiteStatus) -> bool:
    """Returns whether the verdict "down" rests only on requests for health pages, of the probes or from outside."""
    return status.verdict == DOWN and bool(site.apps) and all(_servers_serve(app, status) for app in _needed_apps(site))


def _needed_apps(site: Site) -> Sequence[App]:
    """Returns the apps without a disk, or all apps if each has one."""
    return [app for app in site.apps if not app.disk] or site.apps


def _likely_cause(
    site: Site, status: SiteStatus, app: App, connections: Sequence[Connection], refusal: Refusal | None
) -> tuple[str, str]:
    """Returns the cause and the command. A lock comes before refusals and full connections, which follow from it."""
    option = f" --app {app.spec_name}" if len(site.apps) > 1 else ""
    errors = f"colonnade logs{option} --level error"
    if not _servers_serve(app, status):
        return "", "colonnade status"
    connections = [connection for connection in connections if connection.database == app.name]
    if holder := lock_holder(connections, LONG):
        who = f"process {holder.pid} ({holder.unit or holder.role}, {holder.state} for {holder.seconds:.0f} s)"
        return f"queries wait for a lock of {who}", command_to_end(site, holder)
    slow = [query for query in running(connections) if query.state == "active" and query.seconds >= LONG]
    if len(slow) >= MANY_QUERIES:
        return f"{len(slow)} queries have run for up to {slow[0].seconds:.0f} s", "colonnade top"
    if refusal and not _no_worker_answers(app, status):
        return str(refusal), refusal.hint(app.spec_name)
    for usage in usages(connections):
        if usage.role == app.name and usage.used >= FULL * usage.limit:
            cause = f"the app holds {usage.used} of its {usage.limit} database connections, {usage.idle} of them idle"
            return cause, f"colonnade restart{option}"
    if _no_worker_answers(app, status):
        return "the workers hang, crash or are overloaded", f"{errors}, then colonnade restart{option}"
    return "an error in the app, or a page that is too slow", f"{errors}, and colonnade top"


def _no_worker_answers(app: App, status: SiteStatus) -> bool:
    readings = all_readings(status.servers)
    workers = [reading for reading in readings if is_worker(app.name, reading.name) and reading.facts.release]
    return bool(workers) and not any(worker.status is Status.OK for worker in workers)


def _servers_serve(app: App, status: SiteStatus) -> bool:
    """Returns whether no tier that the app's workers need is known to have failed."""
    also_needed = ("cache", f"{app.spec_name}.disk")
    tiers = [tier for tier in status.tiers if (tier.essential or tier.name in also_needed) and tier.name != "app"]
    has_primary = bool(primaries(status.servers, "patroni")) or may_have_primary(status.servers, "patroni", "")
    return has_primary and all(tier.serving or tier.is_unknown for tier in tiers)
