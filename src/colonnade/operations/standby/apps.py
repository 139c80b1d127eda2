"""Brings the releases that the partner has saved in the bucket to the site that takes over, and starts them."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Any

from colonnade.components.pgbackrest.api import KEEP
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.partner import Partner
from colonnade.model.site import Role
from colonnade.operations.deploy.build.bundle import Bundle
from colonnade.operations.deploy.kept_release import ReleaseStore
from colonnade.operations.deploy.migration import Migration
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.rolling_update import RollingUpdate
from colonnade.operations.deploy.rollout import Checks, Goal
from colonnade.operations.deploy.server_steps import AppServers
from colonnade.operations.standby.site_servers import SiteServers

JOB_STAMPS = "/var/lib/systemd/timers/stamp-colonnade-{app}-{job}.timer"


@dataclass(frozen=True)
class Shipped:
    """An app's release that is on the servers."""

    releases: Releases
    bundle: Bundle
    record: dict[str, Any]

    @property
    def app(self) -> App:
        return self.releases.servers.app


async def load_releases(servers: SiteServers, scratch: Path) -> dict[App, Bundle | None]:
    """Fetches each app's saved release to this computer. None stands for an app without a saved release."""
    store = ReleaseStore(servers.first_database, scratch, f"{KEEP} partner")
    return {app: await store.load(app.name) for app in servers.site.apps}


async def require_live(old: SiteServers, partner: Partner, saved: dict[App, Bundle | None]) -> None:
    """Raises UserError unless the saved releases are those that the old site runs."""
    for app, bundle in saved.items():
        state = await AppServers(old.layout, old.fleet, app).survey()
        if state.intent or state.live != (bundle.release if bundle else ""):
            problem = f"the bucket does not have the release of {app.spec_name} that is live; nothing was changed"
            raise UserError(old.site.name, problem, f"run deploy {partner.option}")


async def ship(servers: SiteServers, saved: dict[App, Bundle | None]) -> list[Shipped]:
    """Sends the releases to the servers, and starts nothing."""
    session, shipped = servers.session, []
    for app, bundle in saved.items():
        if bundle is None:
            session.log(f"warning: no release of {app.spec_name} can be fetched, so it needs a deploy after a takeover")
            continue
        releases = Releases(AppServers(servers.layout, servers.fleet, app), session.visitor_cas, session.log)
        record = await releases.ship(bundle, await releases.servers.survey(), session.operator.transfer_progress())
        shipped.append(Shipped(releases, bundle, record))
    return shipped


async def skip_missed_jobs(servers: SiteServers) -> None:
    """Keeps timers from making up for a missed time. The lost site may have run the job, and lost that record."""
    stamps = [JOB_STAMPS.format(app=app.name, job=job.name) for app in servers.site.apps for job in app.jobs]
    await servers.fleet.require(f"rm -f {' '.join(stamps)}", "its timers cannot be reset", servers.with_role(Role.APP))


async def start(shipped: Shipped, *, migrate: bool) -> None:
    """Starts the release on all app servers at once, unless an earlier run or a deploy has made a release live.

    After a loss the release may be newer than the database, and needs its migration.
    """
    releases, app = shipped.releases, shipped.app
    state = await releases.settle_unfinished(will_migrate=migrate)
    if state.live:
        return
    async with releases.intend(state, "deploy", shipped.record) as intent:
        if migrate:
            generations = state.generations(intent.target, app.runtime, applied=True)
            migration = Migration(releases.servers, releases.log, generations[releases.servers.apps[0].name].settings)
            shipped.record["irreversible"] = await migration.run(state, intent)
        await releases.roll_out(state, intent, Checks(app.start), applied=True, all_at_once=True)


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
