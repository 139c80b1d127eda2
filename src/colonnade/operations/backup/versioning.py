"""Finds out for `doctor` whether the backups could outlive a deletion with the site's own key."""

from __future__ import annotations

from colonnade.components.pgbackrest.api import BackupOptions, backup_servers, bucket_access
from colonnade.errors import UserError
from colonnade.model.finding import Finding
from colonnade.onhost.steps.revert_bucket import can_delete_versions, read_versioning
from colonnade.operations.session import Session
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet

# Seconds in which a failed request is repeated.
PATIENCE = 3.0
# Statuses that say nothing about the bucket.
PASSING = ("429", "500", "502", "503", "504")


async def find_missing_versions(session: Session, fleet: Fleet) -> list[Finding]:
    """Warns unless the bucket of the backups keeps versions that its key cannot delete.

    Other checks report a silent bucket or server.
    """
    site = session.site
    keepers = fleet.reached(backup_servers(site))
    if not (site.option(BackupOptions).bucket and keepers):
        return []
    bucket, remote = bucket_access(site, session.vault), fleet.remotes[keepers[0]]
    try:
        has_versions, refusal = await ask(remote, read_versioning, bucket, PATIENCE)
    except UserError:
        return []
    if not has_versions:
        return versioning_findings(bucket["name"], has_versions, refusal)
    try:
        if not await ask(remote, can_delete_versions, bucket, PATIENCE):
            return []
        problem = f"the site's key can delete versions in the bucket {bucket['name']}, and so destroy all backups"
    except UserError as error:
        problem = f"it is unknown whether the site's key can delete versions in {bucket['name']} ({error.problem})"
    return [Finding("warning", "backups", problem, "give the key the rights that docs/backups.md lists, and no others")]


def versioning_findings(bucket: str, has_versions: bool | None, refusal: str) -> list[Finding]:
    """Returns a warning, which leaves the exit status as it is, for the answer of `read_versioning`."""
    if has_versions or refusal.startswith(PASSING):
        return []
    if refusal:
        problem = f"it is unknown whether the bucket {bucket} keeps versions ({refusal})"
        hint = "allow its key to ask for the versioning, and to list and read versions: docs/backups.md"
    else:
        problem = f"the bucket {bucket} keeps no versions, so an intruder in the database can destroy all backups"
        hint = "turn versioning on at its provider, and forbid the site's key to delete versions: docs/backups.md"
    return [Finding("warning", "backups", problem, hint)]
