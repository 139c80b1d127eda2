"""Copies an app's database and uploaded files from one site to another, through this computer."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from colonnade.components.shared.postgres.psql import psql
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.site import Role, Site
from colonnade.model.site_version import require_same_version
from colonnade.observe.site_identity import read_identities, server_versions
from colonnade.operations.caches import EMPTIED
from colonnade.operations.database_servers import find_primary
from colonnade.operations.dumps.dump_mask import Mask
from colonnade.operations.dumps.dumps import export_database, plan_database_import, run_import
from colonnade.operations.dumps.scratch import scratch_folder
from colonnade.operations.dumps.sources import Source
from colonnade.operations.session import Session
from colonnade.operations.uploads.uploads import copy_uploads
from colonnade.remote.fleet import open_fleet
from colonnade.spec.user_text import read_text

# See job_runs.py. In the database, so that it arrives together with the data, and holds on servers that join later.
JOBS_OFF = "colonnade.jobs_off"
STOP_JOBS = f"CREATE SCHEMA IF NOT EXISTS colonnade; CREATE TABLE IF NOT EXISTS {JOBS_OFF} ()"
"""On Debian 13, /tmp is memory."""


async def copy_data(source: Session, target: Session, app: App, mask: Path | None, *, yes: bool = False) -> None:
    """Copy an app's data from one site to another.

    `app` is the target's. Its database is replaced all at once, and its jobs stay off.
    """
    original = _original(source.site, target.site, app)
    masking = Mask(str(mask), read_text(mask)) if mask else None
    await _require_this_version(target.site, source.site)
    if not yes:
        servers = ", ".join(f"{server.name} ({server.address})" for server in target.site.with_role(Role.DB))
        data = f"the data of {source.site.name}, {f'masked by {mask}' if mask else 'not masked'}"
        target.log(f"The database of {app.name} on {servers} is replaced by {data}.")
        target.log(EMPTIED)
        await target.operator.ask(f"Overwrite {target.site.name} ({target.site.domain})?")
    with scratch_folder() as folder:
        dump = folder / "dump"
        target.log(f"reads the database of {source.site.name}")
        await export_database(source, original, dump)
        planned = await plan_database_import(target, app, Source(source.site.name, dump))
        await run_import(target, replace(planned, mask=masking, finishing={"jobs": STOP_JOBS}))
    if original.uploads and app.uploads:
        with scratch_folder() as folder:
            await copy_uploads(source, original, folder, to_site=False)
            target.log(f"{await copy_uploads(target, app, folder, to_site=True)} uploaded files are copied")


async def start_jobs(session: Session, app: App) -> None:
    """Lets the app's jobs run again, by dropping the table that turns them off."""
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        primary = await find_primary(session, fleet)
        await primary.require(psql(app.name), "does not answer", f"DROP TABLE IF EXISTS {JOBS_OFF}".encode())


def _original(source: Site, target: Site, app: App) -> App:
    """Return the app of the source site. Raises UserError unless there are two sites, which both have the app."""
    if shared := {server.address for server in source.servers} & {server.address for server in target.servers}:
        problem = f"{min(shared)} is a server of both sites; nothing was changed"
        raise UserError("--to", problem, "give that environment servers of its own", exit_code=Exit.USAGE)
    if original := next((other for other in source.apps if other.spec_name == app.spec_name), None):
        return original
    problem = f"{source.name} has no app {app.spec_name}"
    raise UserError("--from", problem, "name another with --app", exit_code=Exit.USAGE)


async def _require_this_version(*sites: Site) -> None:
    """Raises UserError unless all servers that answer run this version. Others might run jobs on the copy."""
    for site in sites:
        async with open_fleet(site.servers, site.access) as fleet:
            if unfinished := require_same_version(server_versions(await read_identities(fleet)), site.name):
                raise UserError(site.name, unfinished)
