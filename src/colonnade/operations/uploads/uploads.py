"""Copies the files that visitors have uploaded to the site, and from it."""

from __future__ import annotations

from pathlib import Path

from colonnade.components.uploads.api import uploads_unit
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.probe import Readings, Status
from colonnade.model.site import Role, Site, apps_with_uploads
from colonnade.observe.run_probes import run_probes
from colonnade.operations.session import Session
from colonnade.operations.uploads.transfer import Transfer
from colonnade.remote.fleet import open_fleet


async def copy_uploads(session: Session, app: App, folder: Path, *, to_site: bool) -> int:
    """Copy uploaded files between a folder and the site, and return how many were copied."""
    async with open_fleet(session.site.with_role(Role.APP), session.site.access) as fleet:
        for error in fleet.failures.values():
            session.log(f"warning: {error}")
        server = mounted_server(app, await run_probes(session.layout(), fleet, components=("uploads",)))
        with session.operator.transfer_progress() as progress:
            transfer = Transfer(fleet.remotes[server], app, folder, progress, session.log)
            return await (transfer.import_files() if to_site else transfer.export_files())


def app_with_uploads(site: Site, name: str | None) -> App:
    """Return the app with this name, or the only app that has uploaded files."""
    apps = [app for app in apps_with_uploads(site) if name in (None, *app.names)]
    if not apps:
        hint = 'add uploads = "media" to the spec, and apply'
        raise UserError(name or site.name, "has no folder for uploaded files", hint, exit_code=Exit.USAGE)
    if len(apps) > 1:
        hint = f"--app {' or --app '.join(app.spec_name for app in apps)}"
        raise UserError(site.name, "several apps have uploaded files", hint, exit_code=Exit.USAGE)
    return apps[0]


def mounted_server(app: App, readings: Readings) -> str:
    """Return an app server that has the files. Raises UserError if there is none."""
    for server, server_readings in readings.items():
        if any(reading.name == uploads_unit(app) and reading.status is Status.OK for reading in server_readings):
            return server
    raise UserError(app.name, "no app server has the uploaded files", "after a new key in the spec: colonnade apply")
