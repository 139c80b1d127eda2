"""Reads what `status` reports: the state of the servers, what visitors get, and the alerts that fire.

Operations wait for the servers alone, with `read_site_status`: an app's errors must not block a repair.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TypeVar

from colonnade.components.haproxy.api import own_headers
from colonnade.model.app import App
from colonnade.model.finding import Finding
from colonnade.model.layout import Layout
from colonnade.model.probe import Status
from colonnade.model.rules import Severity
from colonnade.model.site import Role, Site
from colonnade.observe import prometheus
from colonnade.observe.app_outages import AppOutage, doubted_apps, judge_apps, troubled_apps
from colonnade.observe.connections import Connection
from colonnade.observe.connections_query import read_connections
from colonnade.observe.front_pages import answering_apps
from colonnade.observe.prometheus import Alert
from colonnade.observe.status import DEGRADED, DOWN, SERVING, SiteStatus
from colonnade.observe.stuck_work import with_stuck_work
from colonnade.observe.visitors.status_verdict import WINDOW, Visitors, ignored_path, judge_visitors
from colonnade.onhost.lib.time_limit import wait_at_most
from colonnade.onhost.steps.visitor_results import Results, read_results
from colonnade.operations.opening.unfinished import Unfinished, abandoned
from colonnade.operations.session import Session
from colonnade.operations.status import read_status_and_marks
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

T = TypeVar("T")
ANSWER_SECONDS = 6.0


@dataclass(frozen=True)
class StatusReport:
    status: SiteStatus
    """Its verdict and its reasons include the outages."""
    visitors: Mapping[str, Visitors] = field(default_factory=dict)
    """By the app's name in the spec. Empty if no web server has answered."""
    outages: tuple[AppOutage, ...] = ()
    alerts: tuple[Alert, ...] | None = None
    """None if no monitor has answered. Most alerts outlast their causes, so they do not change the verdict."""
    unfinished: tuple[Unfinished, ...] = ()


async def read_status_report(session: Session, fleet: Fleet) -> StatusReport:
    status, marks = await read_status_and_marks(session, fleet, marked=fleet)
    return beginning_with(await _read_health(session, fleet, status), abandoned(session, marks))


def beginning_with(report: StatusReport, unfinished: list[Unfinished]) -> StatusReport:
    """Makes the unfinished operations the first reasons. Pure."""
    status = report.status
    if status.stands_by_for:
        # A standby runs no app, and a takeover brings other releases.
        unfinished = [operation for operation in unfinished if not operation.app]
    if status.verdict == SERVING and any(operation.is_grave for operation in unfinished):
        status = replace(status, verdict=DEGRADED)
    reasons = tuple(dict.fromkeys([*map(str, unfinished), *status.reasons]))
    return replace(report, status=replace(status, reasons=reasons), unfinished=tuple(unfinished))


async def _read_health(session: Session, fleet: Fleet, status: SiteStatus) -> StatusReport:
    site = session.site
    results, alerts = await asyncio.gather(
        _ask_role(site, fleet, status, Role.WEB, partial(_read_results, site)),
        _ask_role(site, fleet, status, Role.MONITOR, partial(_read_alerts, session.layout())),
    )
    if status.stands_by_for:
        return StatusReport(status, alerts=_merged(alerts))
    visitors = {app.spec_name: judge_visitors(app.name, results) for app in site.apps} if results else {}
    answering, connections = await asyncio.gather(
        _find_answering(session, status, visitors), _read_connections(site, fleet, status, visitors)
    )
    status, outages = judge_apps(site, status, visitors, connections, answering)
    return StatusReport(with_stuck_work(status, _merged(alerts) or ()), visitors, outages, _merged(alerts))


async def _find_answering(session: Session, status: SiteStatus, visitors: Mapping[str, Visitors]) -> set[App]:
    """Returns the apps that look down, and whose pages answer all the same."""
    site = session.site
    doubted = doubted_apps(site, status, visitors)
    return await answering_apps(site, doubted, session.visitor_cas, own_headers(site, session.vault))


async def _read_connections(
    site: Site, fleet: Fleet, status: SiteStatus, visitors: Mapping[str, Visitors]
) -> list[Connection]:
    """Returns the connections to PostgreSQL, but only if an app has trouble that they could explain."""
    connections: list[Connection] = []
    if troubled_apps(site, status, visitors):
        for answer in await _ask_role(site, fleet, status, Role.DB, read_connections):
            connections += answer
    return connections


def outage_findings(site: Site, report: StatusReport) -> list[Finding]:
    """Returns for `doctor` what visitors suffer already."""
    findings = []
    for outage in report.outages:
        problem = f"{outage.problem}; likely cause: {outage.cause}" if outage.cause else outage.problem
        findings.append(Finding("error", outage.app, problem, outage.command, days=0))
    status = report.status
    if not findings and status.verdict == DOWN and not status.stands_by_for:
        reason = next(iter(status.reasons[len(report.unfinished) :]), "visitors get no answer")
        findings.append(Finding("error", site.name, f"is down: {reason}", "colonnade status", days=0))
    return findings


async def _ask_role(
    site: Site, fleet: Fleet, status: SiteStatus, role: Role, question: Callable[[Remote], Awaitable[T | None]]
) -> list[T]:
    """Returns the answers that come in time. A server that has answered no probe is not waited for again."""

    async def ask_in_time(remote: Remote) -> T | None:
        """Returns the server's answer, or None if it is late or all readings of the server are unknown."""
        if all(reading.status is Status.UNKNOWN for reading in status.servers[remote.server.name]):
            return None
        try:
            return await wait_at_most(question(remote), ANSWER_SECONDS * site.access.patience)
        except TimeoutError:
            return None

    answers, _ = await fleet.run_on(ask_in_time, fleet.reached(site.with_role(role)))
    return [answer for answer in answers.values() if answer is not None]


async def _read_results(site: Site, remote: Remote) -> Results:
    return await ask(remote, read_results, WINDOW, {app.name: ignored_path(app) for app in site.apps})


async def _read_alerts(layout: Layout, remote: Remote) -> tuple[Alert, ...] | None:
    answer = await remote.run(prometheus.curl(layout, remote.server, (prometheus.ALERTS,)))
    return prometheus.alerts(answer.text)


def _merged(answers: list[tuple[Alert, ...]]) -> tuple[Alert, ...] | None:
    """Returns each alert of the monitors once, the critical alerts first."""
    if not answers:
        return None
    firing = [alert for answer in answers for alert in answer]
    distinct: dict[tuple[str, str], Alert] = {}
    for alert in sorted(firing, key=lambda alert: (alert.severity != Severity.CRITICAL, alert.since)):
        distinct.setdefault((alert.name, alert.summary), alert)
    return tuple(distinct.values())
