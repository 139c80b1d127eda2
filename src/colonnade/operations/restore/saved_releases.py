"""Starts the releases that the bucket has, on a database that was restored from that bucket."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Mapping
from datetime import datetime
from pathlib import Path

from colonnade.components.pgbackrest.api import BACKUP_CONFIG
from colonnade.operations.deploy.access.connect import open_apps
from colonnade.operations.deploy.deploy import Deployed, deploy
from colonnade.operations.deploy.saved.kept_release import ReleaseStore, read_saved_at
from colonnade.operations.deploy.saved.release_terms import first_saved, needs_migration
from colonnade.operations.session import Session
from colonnade.remote.fleet import open_fleet


async def deploy_saved(
    session: Session,
    server: str,
    last_commit: datetime,
    on_live: Callable[[Deployed], None],
    *,
    written: Mapping[str, float] | None = None,
) -> None:
    """Deploys each app's saved release. Its migration runs only if the database is older than the release.

    `written` has the first times of the saved files, if `--bucket-as-of` has written them again.
    """
    built, migrated, results = [], [], list[Deployed]()

    def note_live(result: Deployed) -> None:
        results.append(result)
        on_live(result)

    with tempfile.TemporaryDirectory(prefix="colonnade-") as folder:
        async with open_fleet([session.site.by_name[server]], session.site.access) as fleet:
            store = ReleaseStore(fleet.remotes[server], Path(folder))
            for app in session.site.apps:
                if not (bundle := await store.load(app.name)):
                    session.log(f"{app.name}: no release was saved: colonnade deploy --app {app.name}")
                    continue
                built.append((app, bundle))
                if written:
                    saved_at = first_saved(app.name, bundle.release, written)
                else:
                    saved_at = await read_saved_at(store.remote, BACKUP_CONFIG, app.name, bundle.release)
                if app.migrate and not needs_migration(saved_at, last_commit.timestamp()):
                    session.log(f"{app.name}: the database is newer than release {bundle.release}: no migration runs")
                    migrated.append(app)
        await deploy(session, built, migrated=migrated, on_live=note_live)
    for (app, _), result in zip(built, results, strict=True):
        # A release that was live already has migrated only the database that the restore has replaced.
        if app.migrate and app not in migrated and not result.shipped:
            async with open_apps(session, "deploy", [app], reachable=False) as (releases,):
                await releases.migrate()
