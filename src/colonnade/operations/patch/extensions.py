"""Updates the extensions in the databases to the versions of their packages."""

from __future__ import annotations

from colonnade.components.shared.postgres.psql import psql, with_values
from colonnade.model.progress import Report
from colonnade.model.scripts import sql_script
from colonnade.model.site import Role, Site
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

OUTDATED = sql_script("operations/patch", "outdated-extensions")
AVAILABLE = b"SELECT name, default_version FROM pg_available_extensions"
# Not by SET: TimescaleDB takes an update only as the first statement of a session. Visitors queue behind its lock.
SETTINGS = "PGOPTIONS='-c role=none -c search_path=pg_catalog -c statement_timeout=0 -c lock_timeout=3s'"


async def update_extensions(site: Site, fleet: Fleet, primary: Remote, report: Report) -> None:
    """Update each extension to its newest version, once every database server has that version.

    A replica runs the new functions with its own library.
    """
    problem = "does not list its extensions"
    members = [fleet.remotes[server.name] for server in site.with_role(Role.DB)]
    for database in ("postgres", *(app.name for app in site.apps)):
        command = f"{SETTINGS} {psql(database)}"
        # An app that is new in the spec has no database yet.
        for line in (await primary.run(command, OUTDATED.encode())).output.splitlines():
            name, version = line.decode().split("|")
            available = [await member.require(psql("postgres"), problem, AVAILABLE) for member in members]
            if not all(line in lines.splitlines() for lines in available):
                report(primary.server.name, f"{name} in {database} is updated once all database servers are patched")
                continue
            update = with_values('ALTER EXTENSION :"name" UPDATE', name=name)
            await primary.require(command, f"cannot update the extension {name} in {database}", update)
            report(primary.server.name, f"extension {name} in {database} updated to {version}")
