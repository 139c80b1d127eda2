"""Uploaded files while the database that has them goes back to an earlier state."""

from __future__ import annotations

from collections.abc import AsyncIterator, Collection
from contextlib import asynccontextmanager

from colonnade.components.uploads.api import uploads_unit
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.probe import Readings, Status
from colonnade.model.progress import server_lines
from colonnade.model.scripts import sql_script
from colonnade.model.site import Role, Site, apps_with_uploads
from colonnade.observe.run_probes import run_probes
from colonnade.operations.session import Session
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import Wait, waiting_for

SKIP_NUMBERS = sql_script("operations/uploads", "skip-upload-numbers")
# A try that began without a database may take the unit's TimeoutStartSec of 90 s, and the next try follows.
MOUNT_SECONDS = 110.0
POLL_SECONDS = 0.5


@asynccontextmanager
async def unmounted_uploads(site: Site, fleet: Fleet) -> AsyncIterator[None]:
    """Unmount the uploaded files for the duration of the block. `await_mounts` waits until they are back.

    An app server that does not answer is left out: its mount fails, and systemd starts it again.
    """
    if not (apps := apps_with_uploads(site)):
        yield
        return
    units = " ".join(uploads_unit(app) for app in apps)
    names = fleet.reached(site.with_role(Role.APP))
    problem = "the uploaded files cannot be unmounted"
    try:
        await fleet.require(f"systemctl stop {units}", problem, names)
        yield
    finally:
        await fleet.run_on(lambda remote: remote.run(f"systemctl start --no-block {units}"), names)


async def await_mounts(session: Session, fleet: Fleet, apps: Collection[App]) -> dict[App, UserError]:
    """Wait until each app server of the fleet has the uploaded files of these apps. Returns the failures."""
    if not (apps := [app for app in apps if app.uploads]):
        return {}
    layout, wait = session.layout(), Wait(MOUNT_SECONDS, POLL_SECONDS)
    names = fleet.reached(session.site.with_role(Role.APP))
    with waiting_for(server_lines(session.log), session.site.name, "the uploaded files to be mounted"):
        while True:
            failures = _unmounted(apps, await run_probes(layout, fleet, names, ("uploads",)))
            if not failures or not await wait.pause():
                return failures


def _unmounted(apps: Collection[App], readings: Readings) -> dict[App, UserError]:
    """Returns an error for each app whose uploads are not mounted on all servers."""
    failures = {}
    for app in apps:
        unit = uploads_unit(app)
        mounted = {
            name for name, of_server in readings.items() for r in of_server if (r.name, r.status) == (unit, Status.OK)
        }
        if servers := [name for name in readings if name not in mounted]:
            problem = f"its uploaded files are not mounted on {', '.join(servers)}"
            failures[app] = UserError(app.spec_name, problem, f"colonnade logs -u {unit.removesuffix('.service')}")
    return failures
