"""Builds a release of each app and deploys it. `operations/deploy/releases.py` has the steps on the servers."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from time import perf_counter

from colonnade.components.pgbackrest.api import BackupOptions
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import silent
from colonnade.operations.database_servers import find_replica
from colonnade.operations.deploy.build.bundle import Bundle, build
from colonnade.operations.deploy.build_targets import build_targets
from colonnade.operations.deploy.kept_release import ReleaseStore
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.server_steps import AppServers
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.opening.run_record import recorded_run
from colonnade.operations.session import Session
from colonnade.remote.fleet import Fleet


@dataclass(frozen=True, slots=True)
class Deployed:
    """An app's release that is live on every server."""

    app: str
    release: str
    shipped: bool
    """False when it was live already."""
    seconds: float
    private: tuple[str, ...]
    """Files that stayed on this computer because they look private."""


def bundles(session: Session, apps: Iterable[App]) -> list[tuple[App, Bundle]]:
    """Packages stay in the user's cache."""
    targets = build_targets(session)
    return [(app, build(app, session.log, targets, secret=session.vault.value)) for app in apps]


async def deploy(
    session: Session,
    built: Iterable[tuple[App, Bundle]],
    *,
    reachable: bool = False,
    again: bool = False,
    on_live: Callable[[Deployed], None] = silent,
) -> None:
    """One app after the other. UserError ends it; the apps before stay live."""
    started, layout = perf_counter(), session.layout()
    async with open_operation(session, "deploy") as fleet:
        for app, bundle in built:
            servers = AppServers(layout, fleet, app)
            servers.require(reachable)
            releases = Releases(servers, session.visitor_cas, session.log, again=again)
            async with recorded_run(session.site, fleet, "deploy", f"release {bundle.release}", app=app.name) as run:
                with tempfile.TemporaryDirectory(prefix="colonnade-") as folder:
                    live = await releases.deploy(bundle, Path(folder), session.operator.upload_progress())
                run.subject = f"release {live}" if live else "its release was live already"
            seconds = round(perf_counter() - started, 1)
            if live:
                await _save_release(session, fleet, app, bundle)
            on_live(Deployed(app.name, live or bundle.release, live is not None, seconds, bundle.private))


async def _save_release(session: Session, fleet: Fleet, app: App, bundle: Bundle) -> None:
    """Only where there is a bucket: what the site's own servers keep is lost with them. A failure ends no deploy."""
    if not session.site.option(BackupOptions).bucket:
        return
    try:
        replica = await find_replica(session, fleet)
        with tempfile.TemporaryDirectory(prefix="colonnade-") as folder:
            await ReleaseStore(replica, Path(folder)).save(app.name, bundle)
    except UserError as error:
        session.log(f"warning: the release is live, but not in the backups: {error}")
