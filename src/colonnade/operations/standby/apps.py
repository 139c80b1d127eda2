"""Brings the releases that the partner has saved in the bucket to the site that takes over, and starts them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from colonnade.build.bundle import Bundle
from colonnade.components.pgbackrest.api import KEEP, PARTNER_CONFIG
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.partner import Partner
from colonnade.model.site import Role
from colonnade.onhost.lib.unit_names import AppUnit
from colonnade.onhost.steps.follower import read_live_releases
from colonnade.operations.deploy.migrations.migration import Migration
from colonnade.operations.deploy.record.fleet_state import ServerAppState
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.saved.kept_release import ReleaseStore, read_file_times
from colonnade.operations.deploy.saved.release_terms import first_saved
from colonnade.operations.deploy.servers.rolling_update import RollingUpdate
from colonnade.operations.deploy.servers.rollout import Checks, Goal
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.serving_site import require_partner
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.remote.agent import ask

JOB_STAMPS = "/var/lib/systemd/timers/stamp-"


@dataclass(frozen=True)
class Saved:
    """An app's release in the partner's folder of the bucket."""

    bundle: Bundle
    at: float
    """Unix time."""
    chosen_at: float
    """When a deploy or a rollback has last named it as the live release."""


@dataclass(frozen=True)
class Shipped:
    """An app's release that is on the servers."""

    releases: Releases
    bundle: Bundle
    record: dict[str, Any]
    saved_at: float

    @property
    def app(self) -> App:
        return self.releases.servers.app


async def load_release(servers: SiteServers, app: App, scratch: Path) -> Saved | None:
    """Fetches the app's saved release to this computer. Returns None if the bucket has none."""
    remote = servers.first_database
    if not (bundle := await ReleaseStore(remote, scratch, f"{KEEP} partner").load(app.name)):
        return None
    times = await read_file_times(remote, PARTNER_CONFIG)
    return Saved(bundle, first_saved(app.name, bundle.release, times), times[f"{app.name}.json"])


def release_names(saved: Mapping[App, Saved | None]) -> list[str]:
    return [f"{app.name}={of_app.bundle.release if of_app else ''}" for app, of_app in saved.items()]


async def find_unsaved(servers: SiteServers, member: str, saved: Mapping[App, Saved | None]) -> dict[App, str]:
    """Returns the releases that were live by this member's database, and that the bucket has not got."""
    noted = await ask(servers.fleet.remotes[member], read_live_releases, servers.layout.postgres.bin)
    return {
        app: noted[app.name][0]
        for app, of_app in saved.items()
        if app.name in noted and lacks(of_app, *noted[app.name])
    }


def lacks(saved: Saved | None, live: str, noted_at: float) -> bool:
    """Returns whether the bucket is behind the database's note. It is ahead while the last WAL is missing."""
    return saved is None or (saved.bundle.release != live and saved.chosen_at < noted_at)


async def require_live(old: SiteServers, partner: Partner, saved: Mapping[App, Saved | None]) -> None:
    """Raises UserError unless the saved releases are those that the old site runs."""
    for app, of_app in saved.items():
        state = await AppServers(old.layout, old.fleet, app).survey()
        if state.intent or state.live != (of_app.bundle.release if of_app else ""):
            problem = f"the bucket does not have the release of {app.spec_name} that is live; nothing was changed"
            raise UserError(old.site.name, problem, f"run deploy {partner.option}")


async def ship(servers: SiteServers, saved: Mapping[App, Saved | None]) -> list[Shipped]:
    """Sends the releases to the servers, and starts nothing."""
    session, shipped = servers.session, []
    for app, of_app in saved.items():
        if of_app is None:
            session.log(f"warning: the bucket has no release of {app.spec_name}, so it needs a deploy after a takeover")
            continue
        bundle = of_app.bundle
        releases = Releases(AppServers(servers.layout, servers.fleet, app), session.visitor_cas, session.log)
        state = await releases.servers.survey()
        _require_packages(servers, app, bundle, state.with_release(Role.APP))
        record = await releases.ship(bundle, state, session.operator.transfer_progress())
        shipped.append(Shipped(releases, bundle, record, of_app.at))
    return shipped


def _require_packages(servers: SiteServers, app: App, bundle: Bundle, states: Iterable[ServerAppState]) -> None:
    """Raises UserError if the partner has built the release before it knew this site's Python and processor."""
    for state in states:
        fitting = {layer.kind for layer in bundle.layers if layer.fits(state.python, state.machine)}
        if {layer.kind for layer in bundle.layers} - fitting:
            problem = f"the release of {app.spec_name} has no packages for Python {state.python} on {state.machine}"
            hint = f"colonnade plan, and then on this computer run deploy {require_partner(servers.session).option}"
            raise UserError(state.server.name, problem, hint)


async def skip_missed_jobs(servers: SiteServers) -> None:
    """Keeps timers from making up for a missed time. The lost site may have run the job, and lost that record."""
    stamps = [JOB_STAMPS + AppUnit(app.name, job.name).timer for app in servers.site.apps for job in app.jobs]
    await servers.fleet.require(f"rm -f {' '.join(stamps)}", "its timers cannot be reset", servers.with_role(Role.APP))


async def start(shipped: Shipped, *, migrate: bool) -> None:
    """Starts the release on all app servers at once, unless an earlier run or a deploy has made a release live."""
    releases, app = shipped.releases, shipped.app
    state = await releases.settle_unfinished(will_migrate=migrate)
    if state.live:
        return
    async with releases.intend(state, "deploy", shipped.record) as intent:
        if migrate and app.migrate:
            releases.log(f"the database is older than release {intent.target} of {app.spec_name}, so migrate runs")
            generations = state.generations(intent.target, app.runtime, applied=True)
            migration = Migration(releases.servers, releases.log, generations[releases.servers.apps[0].name].settings)
            shipped.record["irreversible"] = await migration.run(state, intent)
        await releases.roll_out(state, intent, Checks(app.start), applied=True, all_at_once=True)


async def require_deployed(servers: SiteServers, app: App) -> None:
    """Raises UserError unless a release of the app is live."""
    if not (await AppServers(servers.layout, servers.fleet, app).survey()).live:
        hint = f"from your checkout: colonnade deploy --app {app.spec_name}; then run take-over again"
        raise UserError(app.spec_name, "its release cannot be fetched from the bucket", hint)


async def require_processes(shipped: Shipped) -> None:
    """Raises UserError unless the app's workers answer, and its processes stay up."""
    state = await shipped.releases.servers.survey()
    live, states = state.generations(state.live), state.with_release(Role.APP)
    checks = Checks(shipped.app.start, judge_processes=True)
    await RollingUpdate(shipped.releases.updates(states, Goal(live, live)), checks).run(states)


async def save(servers: SiteServers, shipped: Shipped, scratch: Path) -> None:
    """Saves the release in this site's own folder, from which the partner takes it on the way back."""
    if (await shipped.releases.servers.survey()).live == shipped.bundle.release:
        await ReleaseStore(servers.first_database, scratch).save(shipped.app.name, shipped.bundle)
