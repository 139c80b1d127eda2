"""`colonnade check`: is the file right, what would it mean, could its apps be built, and are the servers ready?"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated

import typer

from colonnade.build.check import check as check_app
from colonnade.build.local_databases import local_database_note
from colonnade.build.uv import UnreachableError
from colonnade.cli.common.developer import own_developer
from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import Session, log, open_session, print_json
from colonnade.cli.output.check import as_document, as_text
from colonnade.cli.output.findings import exit_code
from colonnade.cli.output.readiness import readiness_document, readiness_text
from colonnade.components.alertmanager.api import secret_url_notes
from colonnade.components.forwarding.api import token_notes
from colonnade.design.database_notes import database_notes
from colonnade.design.mail_ports import mail_notes
from colonnade.design.plan_notes import connection_notes, plan_notes
from colonnade.design.ports import require_distinct_ports
from colonnade.errors import Exit
from colonnade.init.python.uploads import sqlite_url_in_uploads, unshared_uploads
from colonnade.init.stacks.build_variables import build_variable_notes
from colonnade.model.app import App
from colonnade.model.finding import Finding
from colonnade.model.readiness import Item
from colonnade.operations.deploy.access.build_targets import build_targets
from colonnade.spec import Loaded
from colonnade.spec.checks.problems import fail_on
from colonnade.spec.checks.unanswered import refuse_unanswered
from colonnade.spec.secrets.store import doubtful_certificates

ConnectOption = Annotated[bool, typer.Option("--connect", help="also check whether the servers are ready, over SSH")]
LiveOption = Annotated[bool, typer.Option("--live", help="also check whether the running site is ready for visitors")]


def check(
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    connect: ConnectOption = False,
    output: OutputOption = "text",
    live: LiveOption = False,
) -> None:
    """Validate the spec and its apps. Connects to the servers only with --connect or --live."""
    if not (connect or live) and (developer := own_developer(file, environment, None, needs_code=True)):
        _check_without_secrets(developer.loaded, developer.apps(None), output)
        return
    session = open_session(file, environment)
    fail_on(doubtful_certificates(session.loaded, session.vault), session.loaded.positions)
    layout = session.known_design().layout
    require_distinct_ports(session.site, layout.facts)
    check_apps(session.loaded, session.site.apps)
    findings = _inspect(session) if connect else None
    notes = (*session.loaded.notes, *plan_notes(session.site, session.vault), *connection_notes(layout))
    notes = (
        *notes,
        *token_notes(session.site, session.vault),
        *mail_notes(session.site, session.vault),
        *secret_url_notes(session.site, session.vault),
        *database_notes(session.site, session.vault),
        *(note for app in session.site.apps for note in build_variable_notes(app)),
    )
    items = _read_readiness(session) if live else []
    if output == "json":
        print_json({**as_document(session.site, notes, findings), "live": readiness_document(items) if live else None})
    else:
        print(with_given_options(as_text(session.site, notes, findings)))
        if live:
            print(with_given_options(readiness_text(session.site, items)))
    if code := exit_code(findings or ()):
        raise typer.Exit(code)
    if any(item.hint for item in items):
        raise typer.Exit(Exit.FAILED)


def _check_without_secrets(loaded: Loaded, apps: Sequence[App], output: str) -> None:
    """Validates the spec and a developer's apps."""
    require_distinct_ports(loaded.site, {})
    check_apps(loaded, apps)
    notes = (*loaded.notes, *(note for app in apps for note in build_variable_notes(app)))
    log("note: what depends on the secrets or on the servers' sizes is left to an operator's check")
    if output == "json":
        print_json({**as_document(loaded.site, notes, None), "live": None})
    else:
        print(with_given_options(as_text(loaded.site, notes, None)))


def _read_readiness(session: Session) -> list[Item]:
    # Here, not above: as in _inspect.
    import asyncio

    from colonnade.operations.readiness import read_readiness

    return asyncio.run(read_readiness(session))


def _inspect(session: Session) -> list[Finding]:
    """Runs the preflight checks on the servers, and returns their findings."""
    # Here, not above: SSH is a third of a command's start.
    from colonnade.cli.common.run_preflight import run_preflight

    return run_preflight(session)


def check_apps(loaded: Loaded, apps: Sequence[App]) -> None:
    """Raises UserError for what would fail a deploy, as far as that is known without a server."""
    refuse_unanswered(loaded.path)
    targets = build_targets(loaded)
    for app in apps:
        try:
            for target in targets:
                check_app(app, target, log)
        except UnreachableError:
            log(f"warning: {app.name}: its packages are unchecked, because the package index cannot be reached")
        _report_files(app)


def _report_files(app: App) -> None:
    """Warns of files that the app would lose or damage.

    What the app writes to its own disk is not on the other servers, and is gone with the next release.
    """
    if not app.uploads and (folder := unshared_uploads(app.path)):
        log(f'warning: {app.name}: files in {folder} stay on one server; to share them: uploads = "{folder}"')
    if app.uploads and (url := sqlite_url_in_uploads(app.path, app.uploads.path)):
        log(f"warning: {app.name}: {url} loses changes, since all app servers write to this file: use DATABASE_URL")
    if not app.image and (note := local_database_note(app.path)):
        log(f"note: {app.name}: {note}")
