"""Finds apps whose live release is not the release that a restore from the bucket, or a takeover, would start."""

from __future__ import annotations

import json

from colonnade.components.pgbackrest.api import KEEP, BackupOptions, backup_servers
from colonnade.errors import UserError
from colonnade.model.finding import Finding
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.session import Session
from colonnade.remote.fleet import Fleet


async def find_unsaved_releases(session: Session, fleet: Fleet) -> list[Finding]:
    """Compares each app's live release with the bucket's. Other checks report a bucket or a server that is silent."""
    site = session.site
    keepers = fleet.reached(backup_servers(site))
    if not (site.option(BackupOptions).bucket and keepers):
        return []
    keeper, findings = fleet.remotes[keepers[0]], []
    try:
        names = (await keeper.require(f"timeout 15 {KEEP} ls", "")).decode().split()
        for app in site.apps:
            state, saved = await AppServers(session.layout(), fleet, app).survey(), ""
            if f"{app.name}.json" in names:
                saved = json.loads(await keeper.require(f"timeout 15 {KEEP} get {app.name}.json", ""))["release"]
            if state.live and state.live != saved and not state.intent:
                problem = f"release {state.live} is live, but after a loss the bucket would give {saved or 'none'}"
                findings.append(Finding("warning", app.spec_name, problem, f"colonnade deploy --app {app.spec_name}"))
    except UserError:
        return findings
    return findings
