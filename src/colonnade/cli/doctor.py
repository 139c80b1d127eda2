"""`colonnade doctor`: what will break in the next weeks?"""

from __future__ import annotations

import asyncio
from datetime import UTC, datetime
from time import time

import typer

from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import Session, open_session, print_json
from colonnade.cli.output.doctor import as_document, as_text
from colonnade.cli.output.findings import exit_code
from colonnade.model.diagnosis import HELP, Diagnosis, as_samples
from colonnade.model.finding import Finding
from colonnade.observe.doctor.diagnose import diagnose
from colonnade.operations.backup.versioning import find_missing_versions
from colonnade.operations.effective_settings import find_wrong_settings
from colonnade.operations.old_python import find_old_pythons
from colonnade.operations.old_systems import find_old_systems
from colonnade.operations.opening.run_record import write_metrics
from colonnade.operations.operator_access import secrets_findings
from colonnade.operations.restore.unsaved_releases import find_unsaved_releases
from colonnade.operations.status_report import outage_findings, read_status_report
from colonnade.operations.unused_data import find_unused_data
from colonnade.remote.fleet import open_fleet


def doctor(
    file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None, output: OutputOption = "text"
) -> None:
    """Print what will break soon, and what to do. Exits 1 if something breaks within 14 days."""
    session = open_session(file, environment)
    findings = asyncio.run(_diagnose(session))
    if output == "json":
        print_json(as_document(session.site, findings))
    else:
        print(with_given_options(as_text(session.site, findings)))
    if code := exit_code(findings):
        raise typer.Exit(code)


async def _diagnose(session: Session) -> list[Finding]:
    """Runs all of `doctor`'s checks, saves their metrics on the site, and returns the findings."""
    async with open_fleet(session.site.servers, session.site.access) as fleet:
        findings = [*await diagnose(session.layout(), fleet)]
        findings += await find_unused_data(session.site, fleet)
        findings += await find_old_pythons(session.site, fleet)
        findings += find_old_systems(session.layout(), datetime.now(UTC).date())
        findings += await find_wrong_settings(session.site, fleet)
        findings += await find_unsaved_releases(session, fleet)
        findings += await find_missing_versions(session, fleet)
        findings += secrets_findings(session.loaded)
        report = await read_status_report(session, fleet)
        unfinished = [operation.as_finding(session.site) for operation in report.unfinished]
        # For the dashboard, without outages: it would show them until the next run.
        diagnosis = Diagnosis(time(), (*unfinished, *findings))
        await write_metrics(session.site, fleet, "doctor", as_samples(diagnosis), HELP)
    return [*unfinished, *outage_findings(session.site, report), *findings]
