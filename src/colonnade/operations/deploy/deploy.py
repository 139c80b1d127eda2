"""Deploys a release of each app. An operator and a deploy key take the same steps; connect.py has the difference."""

from __future__ import annotations

import secrets
import tempfile
from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager
from dataclasses import dataclass, replace
from pathlib import Path
from time import perf_counter

from colonnade.components.app.api import differences, fingerprints
from colonnade.components.pgbackrest.api import BackupOptions
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import TransferProgress, server_lines, silent
from colonnade.operations.deploy.build.bundle import Bundle
from colonnade.operations.deploy.connect import Deployer, bucket_servers, open_apps
from colonnade.operations.deploy.kept_release import ReleaseStore
from colonnade.operations.deploy.migration import Migration
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.server_update import Turn
from colonnade.operations.opening.run_record import recorded_run
from colonnade.operations.session import Session
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import waiting_for

OnDifferences = Callable[[App, list[str]], None]
"""Takes the names of an app's settings that the deploy leaves out, before anything changes. It may raise an error."""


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


async def deploy(
    deployer: Deployer,
    built: Iterable[tuple[App, Bundle]],
    *,
    reachable: bool = False,
    again: bool = False,
    applied: bool = False,
    on_differences: OnDifferences = silent,
    on_live: Callable[[Deployed], None] = silent,
) -> None:
    """Deploys one app after the other. A UserError ends the deploy; the apps before it stay live.

    A release gets the live settings, or with `applied` those that an `apply` has just left on the servers.
    """
    started, site, built = perf_counter(), deployer.site, list(built)
    async with open_apps(deployer, "deploy", [app for app, _ in built], reachable) as all_releases:
        for releases in all_releases:
            if names := await _differences(deployer, releases, applied):
                on_differences(releases.servers.app, names)
        for (app, bundle), releases in zip(built, all_releases, strict=True):
            fleet = releases.servers.fleet
            async with recorded_run(site, fleet, "deploy", f"release {bundle.release}", app=app.name) as run:
                sending = deployer.operator.transfer_progress()
                live = await make_live(releases, bundle, sending, again=again, applied=applied)
                run.subject = f"release {live}" if live else "its release was live already"
            seconds = round(perf_counter() - started, 1)
            # Without a bucket, a copy of the release would be lost with the site's own servers.
            if live and site.option(BackupOptions).bucket:
                with waiting_for(server_lines(deployer.operator.log), app.name, "the release's copy in the bucket"):
                    await _save_in_bucket(deployer, fleet, app, bundle)
            on_live(Deployed(app.name, live or bundle.release, live is not None, seconds, bundle.private))


async def _differences(deployer: Deployer, releases: Releases, applied: bool) -> list[str]:
    """Names the settings in which the spec differs from what the release would get on some server."""
    servers = releases.servers
    wanted = fingerprints(servers.app, deployer.vault.value if isinstance(deployer, Session) else None)
    states = await servers.survey_of(servers.apps)
    used = (state.settings_for(servers.app.runtime, applied=applied) for state in states)
    known = (settings["fingerprints"] for settings in used if settings and settings["fingerprints"])
    return list(dict.fromkeys(name for live in known for name in differences(wanted, live)))


async def make_live(
    releases: Releases,
    bundle: Bundle,
    sending: AbstractContextManager[TransferProgress],
    *,
    again: bool = False,
    applied: bool = False,
) -> str | None:
    """Sends, migrates and rolls out one release, and returns its name. Returns None if it was live already.

    With `again`, what is live already becomes a new release.
    """
    state = await releases.settle_unfinished(will_migrate=True)
    if state.complete(bundle.release, applied=applied):
        if not again:
            return None
        bundle = replace(bundle, release=secrets.token_hex(6))
    record = await releases.ship(bundle, state, sending, again=again)
    async with releases.intend(state, "deploy", record) as intent:
        app, first = releases.servers.app, releases.servers.apps[0].name
        settings = state.generations(bundle.release, app.runtime, applied=applied)[first].settings
        record["irreversible"] = await Migration(releases.servers, releases.log, settings).run(state, intent)
        turn = Turn(app.start, app.canary if intent.base else 0, judge_pages=True, judge_processes=True)
        await releases.roll_out(state, intent, turn, applied=applied)
    return bundle.release


async def _save_in_bucket(deployer: Deployer, fleet: Fleet, app: App, bundle: Bundle) -> None:
    """Saves the release through the first database server that can. A failure is only a warning."""
    failure = "no database server can be reached"
    for remote in await bucket_servers(deployer, fleet):
        try:
            with tempfile.TemporaryDirectory(prefix="colonnade-") as folder:
                await ReleaseStore(remote, Path(folder)).save(app.name, bundle)
            return
        except UserError as error:
            failure = str(error)
    deployer.operator.log(f"warning: the release is live, but not in the backups: {failure}")
