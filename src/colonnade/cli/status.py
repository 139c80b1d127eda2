"""`colonnade status`: is the site serving, and what can it still lose?"""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Annotated, NoReturn

import typer

from colonnade.cli.common.developer import own_developer
from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import Session, log, open_session, print_json
from colonnade.cli.output.app_status import app_text, apps_document, worst_verdict
from colonnade.cli.output.at_work import end_at_work
from colonnade.cli.output.detached import as_documents, status_text
from colonnade.cli.output.programs import program_documents, programs_text
from colonnade.cli.output.status import as_text
from colonnade.cli.output.status_report import report_document, report_lines
from colonnade.errors import Exit
from colonnade.model.progress import server_lines
from colonnade.model.site import Site
from colonnade.observe.detached import DetachedCommands, answering_app_servers, read_detached
from colonnade.observe.dns_lookup import dns_problems
from colonnade.observe.programs import Programs, read_programs
from colonnade.observe.status import DEGRADED, HEALTHY
from colonnade.operations.opening.secrets_revision import revision_error
from colonnade.operations.status_report import StatusReport, read_status_report
from colonnade.remote.fleet import Fleet, open_fleet
from colonnade.remote.waiting import waiting_for

if TYPE_CHECKING:
    from colonnade.operations.deploy.access.developer import DeveloperKey

CLEAR_SCREEN = "\x1b[2J\x1b[H"
# A person reads about one screen in this time.
REFRESH_SECONDS = 2.0

WatchOption = Annotated[bool, typer.Option("--watch", "-w", help="repeat every two seconds until Ctrl-C")]


def status(
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    output: OutputOption = "text",
    watch: WatchOption = False,
) -> None:
    """Print the site's health. Shows failed requests, alerts and spare servers. Exits 1 if it is down or unknown."""
    if developer := own_developer(file, environment, None):
        verdict = asyncio.run(_as_developer(developer, output, watch=watch))
    else:
        session = open_session(file, environment)
        verdict = asyncio.run(_watch(session, output) if watch else _once(session, output))
    raise typer.Exit(Exit.OK if verdict in (*HEALTHY, DEGRADED) else Exit.FAILED)


async def _once(session: Session, output: str) -> str:
    """Reads the status once, prints it with any warnings, and returns the verdict."""
    with waiting_for(server_lines(log), session.site.name, "the servers to answer"):
        async with open_fleet(session.site.servers, session.site.access) as fleet:
            # One after the other, so that each server starts Python once.
            report = await read_status_report(session, fleet)
            error = await revision_error(session.site, session.vault, fleet)
            programs, detached = await _read_app_servers(session.site, fleet, report)
    show(session, report, output, programs, detached)
    if error:
        log(f"warning: {error}")
    if not session.loaded.is_lab and not report.status.stands_by_for:
        for problem in await dns_problems(session.site):
            log(f"warning: {problem}")
    return report.status.verdict


async def _watch(session: Session, output: str) -> NoReturn:
    """Connects anew each time: a server that came back is seen, one that went is not waited for."""
    while True:
        async with open_fleet(session.site.servers, session.site.access) as fleet:
            report = await read_status_report(session, fleet)
            programs, detached = await _read_app_servers(session.site, fleet, report)
        end_at_work()
        if output == "text":
            typer.echo(CLEAR_SCREEN, nl=False)
        show(session, report, output, programs, detached)
        await asyncio.sleep(REFRESH_SECONDS)


async def _as_developer(developer: DeveloperKey, output: str, *, watch: bool) -> str:
    """Prints the status of each of the developer's apps, and returns the worst verdict."""
    # Here, not above: an operator needs nothing of a deploy.
    from colonnade.operations.deploy.access.developer_status import read_app_status

    while True:
        statuses = await asyncio.gather(*(read_app_status(developer, app) for app in developer.apps(None)))
        end_at_work()
        if output == "json":
            print_json(apps_document(developer.site, statuses))
        else:
            print(CLEAR_SCREEN if watch else "", with_given_options("\n\n".join(map(app_text, statuses))), sep="")
        if not watch:
            return worst_verdict(statuses)
        await asyncio.sleep(REFRESH_SECONDS)


async def _read_app_servers(site: Site, fleet: Fleet, report: StatusReport) -> tuple[Programs, DetachedCommands]:
    """Returns what runs on the app servers. A standby runs no app."""
    servers, patience = answering_app_servers(site, report.status.servers), site.access.patience
    apps = () if report.status.stands_by_for else site.apps
    programs = await read_programs(fleet, servers if apps else (), apps, patience)
    return programs, await read_detached(fleet, servers, patience)


def show(session: Session, report: StatusReport, output: str, programs: Programs, detached: DetachedCommands) -> None:
    """Prints the status report, the programs and the detached commands, as text or JSON."""
    if output == "json":
        document = report_document(session.site, report, str(session.ca_path.resolve()))
        print_json({**document, "programs": program_documents(programs), "detached": as_documents(detached)})
    else:
        text = as_text(session.site, report.status, report_lines(session.site, report))
        print(with_given_options(text + programs_text(programs) + status_text(detached)))
