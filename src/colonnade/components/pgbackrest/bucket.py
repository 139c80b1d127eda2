"""The bucket of the backups, for colonnade's own requests to it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from colonnade.components.pgbackrest.options import BackupOptions
from colonnade.model.site import Site
from colonnade.model.vault import Vault

if TYPE_CHECKING:
    from colonnade.onhost.lib.bucket import Bucket


def bucket_access(site: Site, vault: Vault) -> Bucket:
    """Returns the bucket with the site's folder and key. The server's own CAs count beside those in `cas`."""
    options = site.option(BackupOptions)
    return {
        "name": str(options.bucket),
        "folder": site.name,
        "host": options.host,
        "port": options.port,
        "region": options.region,
        "style": options.style,
        "access_key": (vault.value(options.access_key or "") or "").strip(),
        "secret_key": (vault.value(options.secret_key or "") or "").strip(),
        "cas": options.ca or "",
    }
