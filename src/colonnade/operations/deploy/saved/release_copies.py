"""Keeps the bucket's copy of an app's live release current. A failure is only a warning."""

from __future__ import annotations

import shlex
import tempfile
from collections.abc import Awaitable, Callable
from pathlib import Path

from colonnade.build.bundle import Bundle
from colonnade.components.pgbackrest.api import BackupOptions
from colonnade.components.standby.api import NOTE_STEP, note_release_command
from colonnade.errors import UserError
from colonnade.model.progress import server_lines
from colonnade.model.site import Role
from colonnade.operations.deploy.access.connect import Deployer, bucket_servers
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.saved.kept_release import ReleaseStore
from colonnade.remote.connection import KeyRemote, Remote
from colonnade.remote.waiting import waiting_for


async def save_in_bucket(deployer: Deployer, releases: Releases, bundle: Bundle) -> None:
    """Saves a release that has become live. The bucket keeps the releases that the servers keep for a rollback."""

    async def save(store: ReleaseStore) -> None:
        await store.save(releases.servers.app.name, bundle, (await releases.servers.survey()).kept)

    await _note_for_partner(deployer, releases, bundle.release)
    await _change_bucket(deployer, releases, save)


async def choose_in_bucket(deployer: Deployer, releases: Releases, release: str) -> None:
    """Notes in the bucket that an earlier release is live again."""
    await _note_for_partner(deployer, releases, release)
    await _change_bucket(deployer, releases, lambda store: store.choose(releases.servers.app.name, release))


async def _note_for_partner(deployer: Deployer, releases: Releases, release: str) -> None:
    """Notes the live release in the database, so that a takeover can tell if the bucket has not got it."""
    if not deployer.site.partner:
        return
    fleet, app = releases.servers.fleet, releases.servers.app.name

    async def note(remote: Remote) -> None:
        if isinstance(remote, KeyRemote):
            await remote.run_step(NOTE_STEP, release)
        else:
            await remote.run(note_release_command(app, shlex.quote(release)))

    # Only the primary writes. A failure costs nothing if the bucket takes the release, and else has its warning there.
    await fleet.run_on(note, fleet.reached(deployer.site.with_role(Role.DB)))


async def _change_bucket(
    deployer: Deployer, releases: Releases, change: Callable[[ReleaseStore], Awaitable[None]]
) -> None:
    """Makes the change through the first database server that can."""
    # Without a bucket, a copy of the release would be lost with the site's own servers.
    if not deployer.site.option(BackupOptions).bucket:
        return
    log, failure = deployer.operator.log, "no database server can be reached"
    with waiting_for(server_lines(log), releases.servers.app.name, "the release's copy in the bucket"):
        for remote in await bucket_servers(deployer, releases.servers.fleet):
            try:
                with tempfile.TemporaryDirectory(prefix="colonnade-") as folder:
                    await change(ReleaseStore(remote, Path(folder)))
                return
            except UserError as error:
                failure = str(error)
    log(f"warning: the release is live, but not in the backups: {failure}")
    if partner := deployer.site.partner:
        log(f"warning: a site without its bucket does not learn of a takeover by {partner.name}. If there was one,")
        log(f"stop this site with colonnade stand-by, and deploy {partner.option}")
