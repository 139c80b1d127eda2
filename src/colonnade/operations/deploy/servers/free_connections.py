"""Makes room for the new workers of an app whose old workers hold all its connections."""

from __future__ import annotations

from collections.abc import Callable

from colonnade.components.shared.postgres.psql import psql, with_values
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.plurals import counted
from colonnade.model.scripts import sql_script
from colonnade.model.site import Role
from colonnade.onhost.lib.unit_names import AppUnit
from colonnade.remote.fleet import Fleet


async def free_connections(layout: Layout, fleet: Fleet, app: App, log: Callable[[str], None]) -> None:
    """Ends unused connections of workers where the app is at its limit. A failure here stops no command."""
    # A pool's connections serve new workers too.
    if app.database.pool != "session":
        return
    statement = sql_script("operations/deploy/servers", "unused-connections")
    sql = with_values(statement, app=app.name, workers=AppUnit(app.name, instance="").stem)
    command = f"timeout 5 {psql('postgres')}"
    servers = fleet.reached(layout.with_role(Role.DB))
    answers, _ = await fleet.run_on(lambda remote: remote.require(command, "PostgreSQL does not answer", sql), servers)
    for server, rows in answers.items():
        if ended := len(rows.splitlines()):
            log(f"{app.spec_name} had no connection left on {server}: ended {counted(ended, 'unused connection')}")
