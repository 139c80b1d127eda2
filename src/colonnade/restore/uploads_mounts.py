"""Uploaded files while the database that has them goes back to an earlier state."""

from __future__ import annotations

import shlex
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from colonnade.components.shared.postgres_paths import AS_POSTGRES, SOCKETS
from colonnade.components.shared.uploaded_files import apps_with_uploads, uploads_unit
from colonnade.model.app import App
from colonnade.model.site import Role, Site
from colonnade.remote.fleet import Fleet

# An earlier state may be from before the first upload.
SKIP_NUMBERS = """DO $$ BEGIN
    UPDATE jfs_counter SET value = value + 1000000000 WHERE name IN ('nextInode', 'nextChunk', 'nextSession');
EXCEPTION WHEN undefined_table THEN NULL; END $$"""


def skip_numbers(app: App) -> str:
    """Command on the primary's server, after a restore and before the files are mounted.

    JuiceFS numbers files, content and mounts as they come. The earlier state would use numbers again for which servers
    have other content in their caches. No site uses a thousand million between a moment and its restore.
    """
    return f"{AS_POSTGRES} psql -qX -h {SOCKETS} -d {app.uploads_database} -c {shlex.quote(SKIP_NUMBERS)}"


@asynccontextmanager
async def unmounted_uploads(site: Site, fleet: Fleet) -> AsyncIterator[None]:
    """An app server that does not answer is left out: its mount fails, and systemd starts it again."""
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
