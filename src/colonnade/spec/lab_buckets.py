"""The buckets of a lab's site: on the lab's own S3 server, and never those of production."""

from __future__ import annotations

from dataclasses import dataclass, replace
from pathlib import Path
from urllib.parse import urlsplit

from colonnade.components.pgbackrest.api import BackupOptions
from colonnade.model.app import App
from colonnade.model.site import Site
from colonnade.spec.lab_network import LabNetwork

BUCKET_CA = "bucket-ca.pem"
"""In the lab's state folder, once `lab up` has started the S3 server."""


@dataclass(frozen=True, slots=True)
class LabBucket:
    """A bucket on the lab's S3 server, with the names of the secrets that open it."""

    name: str
    access_key: str
    secret_key: str


def backups_in_lab(options: BackupOptions, network: LabNetwork, state: Path) -> BackupOptions:
    """Returns the backup options with the lab's bucket. Keeps the user's own bucket."""
    if not options.bucket or _is_users_own(options.host, network):
        return options
    return options.model_copy(update={"endpoint": network.bucket, "uri_style": "path", "ca": _ca(state)})


def uploads_in_lab(app: App, network: LabNetwork, state: Path) -> App:
    """Returns the app with its uploads in the lab's bucket, unless it has no bucket or uses the user's own."""
    if not (app.uploads and (bucket := app.uploads.bucket)) or _is_users_own(_host(bucket.url), network):
        return app
    url = f"https://{network.bucket}/{_bucket_name(bucket.url)}"
    return replace(app, uploads=replace(app.uploads, bucket=replace(bucket, url=url, ca=_ca(state), uri_style="path")))


def lab_buckets(site: Site, network: LabNetwork) -> list[LabBucket]:
    """Returns the buckets that a lab's site expects on the lab's S3 server."""
    uploads = (app.uploads.bucket for app in site.apps if app.uploads and app.uploads.bucket)
    buckets = [
        LabBucket(_bucket_name(bucket.url), bucket.access_key, bucket.secret_key)
        for bucket in uploads
        if _host(bucket.url) == network.bucket
    ]
    backups = site.option(BackupOptions)
    if backups.bucket and backups.host == network.bucket:
        buckets.append(LabBucket(backups.bucket, backups.access_key or "", backups.secret_key or ""))
    return buckets


def _is_users_own(host: str, network: LabNetwork) -> bool:
    """Returns whether the host is an address in the lab's network at which the user runs an S3 server."""
    prefix, _, last = host.rpartition(".")
    return prefix in (network.prefix, network.public_prefix) and last.isdigit() and host != network.bucket


def _host(url: str) -> str:
    return urlsplit(url).hostname or ""


def _bucket_name(url: str) -> str:
    """Returns the first part of the path, or else of the host."""
    return urlsplit(url).path.strip("/").partition("/")[0] or _host(url).partition(".")[0]


def _ca(state: Path) -> str | None:
    """Returns the CA of the lab's S3 server, or None if there is none yet."""
    path = state / BUCKET_CA
    return (path.read_text() or None) if path.exists() else None
