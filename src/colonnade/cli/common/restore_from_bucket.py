"""New servers get the database and the releases of those that were lost, from the bucket."""

from __future__ import annotations

import tempfile
from pathlib import Path
from time import perf_counter

from colonnade.apply.unfinished_restore import mark_restore
from colonnade.cli.apply import converge
from colonnade.cli.common.confirmation import confirm
from colonnade.cli.common.locked_fleet import locked_fleet
from colonnade.cli.common.restore_in_place import database_fleet
from colonnade.cli.common.session import Session, log
from colonnade.cli.deploy import deploy_apps
from colonnade.components.shared.backup_options import BackupOptions
from colonnade.errors import UserError
from colonnade.model.recovery import HAS_DATABASE, UNFINISHED_RESTORE
from colonnade.observe.backups import read_backups
from colonnade.remote.fleet import open_fleet
from colonnade.restore.kept_release import ReleaseStore
from colonnade.restore.replace_database import DatabaseReplacement, find_primary, recover_commands
from colonnade.restore.uploads_mounts import unmounted_uploads


async def restore_from_bucket(session: Session, *, yes: bool) -> None:
    """Raises UserError where the backups were on the site's own servers."""
    bucket, started = session.site.option(BackupOptions).bucket, perf_counter()
    if not bucket:
        problem = "the site's own servers had the backups"
        raise UserError("backups.bucket", problem, "bring back one of the first two database servers")
    log(f"The servers of {session.site.name} get the newest state that {bucket} has. What they have now is lost.")
    if not yes:
        confirm("Go on?")
    async with locked_fleet(session, "restore") as fleet:
        # The servers begin with an empty database, which the backup then replaces.
        forget = f"rm -f {HAS_DATABASE} {UNFINISHED_RESTORE}"
        await fleet.run_or_raise(lambda remote: remote.require(forget, f"{HAS_DATABASE} cannot be removed"))
    await converge(session, yes=True)
    async with locked_fleet(session, "restore") as fleet:
        databases = database_fleet(session.site, fleet)
        if not await read_backups(session.site, databases):
            raise UserError(bucket, f"there is no backup of {session.site.name}", "check [backups] and the site's name")
        primary = await find_primary(databases) or next(iter(databases.remotes))
        replacement = DatabaseReplacement(session.layout(), databases, primary, log)
        async with unmounted_uploads(session.site, fleet):
            await mark_restore(databases, "colonnade restore --from-nothing")
            await replacement.run(recover_commands(databases.remotes, primary))
        await mark_restore(databases, None)
    await _deploy_saved(session, primary)
    print(f"{session.site.name} is back, after {perf_counter() - started:.0f} s")


async def _deploy_saved(session: Session, server: str) -> None:
    with tempfile.TemporaryDirectory(prefix="colonnade-") as folder:
        async with open_fleet([session.site.by_name[server]], session.site.access) as fleet:
            store = ReleaseStore(fleet.remotes[server], Path(folder))
            saved = [(app, await store.load(app.name)) for app in session.site.apps]
        for app, bundle in saved:
            if bundle is None:
                log(f"{app.name}: no release was saved: colonnade deploy --app {app.name}")
        await deploy_apps(session, [(app, bundle) for app, bundle in saved if bundle])
