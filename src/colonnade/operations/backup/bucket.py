"""Whether a database server can keep backups in the bucket. Writes one small object, and deletes it."""

from __future__ import annotations

import certifi

from colonnade.components.pgbackrest.api import BackupOptions, bucket_access
from colonnade.errors import Exit, UserError
from colonnade.model.site import Site
from colonnade.model.vault import Vault
from colonnade.onhost.lib.bucket import Bucket
from colonnade.onhost.steps.try_bucket import try_bucket
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.spec.lab_network import lab_network

HINTS = {
    0: "check endpoint and ca in [backups], and the provider's firewall",
    403: "check access_key and secret_key in [backups]: the key must list, read, write and delete",
    404: "create the bucket, or correct bucket and endpoint in [backups]",
}


async def bucket_error(site: Site, vault: Vault, remote: Remote) -> UserError | None:
    """Try the bucket from a server, and return the error or None.

    Its exit code is UNREACHABLE if the storage gave no answer.
    """
    options = site.option(BackupOptions)
    # A new server may have no CAs yet.
    bucket: Bucket = {**bucket_access(site, vault), "cas": options.ca or certifi.contents()}
    failure = await ask(remote, try_bucket, bucket)
    if failure is None:
        return None
    where = f"{options.bucket} at {options.endpoint}"
    problem = f"{remote.server.name} cannot {failure['step']} a test object in {where}: {failure['reason']}"
    hint = HINTS.get(failure["status"], "check endpoint, region and uri_style in [backups]")
    if options.host == lab_network(site.partner.name if site.partner and site.partner.is_first else site.name).bucket:
        hint = "colonnade lab up, which starts the lab's bucket with the name and the key of the spec"
    return UserError("backups.bucket", problem, hint, exit_code=Exit.FAILED if failure["status"] else Exit.UNREACHABLE)
