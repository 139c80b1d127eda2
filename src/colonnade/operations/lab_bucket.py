"""Starts the lab's S3 server, with the buckets and keys that the spec names."""

from __future__ import annotations

import platform
import secrets
import shutil
import tempfile
from pathlib import Path

from colonnade.build import conda_forge
from colonnade.build.cache import new_folder
from colonnade.errors import UserError
from colonnade.lab import LabSpec, bucket, s3_server
from colonnade.lab.sudo import as_root
from colonnade.model.progress import Log
from colonnade.operations.session import Session
from colonnade.spec import Loaded
from colonnade.spec.lab_buckets import BUCKET_CA, LabBucket, lab_buckets
from colonnade.spec.lab_network import lab_network
from colonnade.spec.secrets.store import set_secrets, stored_values


def played_buckets(loaded: Loaded) -> list[LabBucket]:
    """Returns the buckets of the site and of its standby that are on the lab's S3 server."""
    network = lab_network(loaded.first.site.name)
    return [played for of_site in (loaded, loaded.partner) if of_site for played in lab_buckets(of_site.site, network)]


def make_up_keys(loaded: Loaded) -> None:
    """Gives each key of these buckets a random value in the lab's secrets, unless the key has a value."""
    names = {name for played in played_buckets(loaded) for name in (played.access_key, played.secret_key)}
    if missing := names and names - stored_values(loaded).keys():
        set_secrets(loaded, {name: secrets.token_hex(16) for name in sorted(missing)})


def start_buckets(session: Session, spec: LabSpec) -> None:
    """Returns when the buckets take writes. The spec must then be loaded again, to get their CA."""

    def value(name: str) -> str:
        return (session.vault.value(name) or "").strip()

    buckets = played_buckets(session.loaded)
    secret_keys = {value(played.access_key): value(played.secret_key) for played in buckets}
    install_s3_server(session.log)
    names = sorted({played.name for played in buckets})
    ca = bucket.start(spec, lab_network(spec.site).bucket, names, secret_keys, session.log)
    (spec.state / BUCKET_CA).write_text(ca)


def install_s3_server(log: Log) -> None:
    """Downloads the program, unless this computer has it. Raises UserError if conda-forge does not provide it."""
    if s3_server.PROGRAM.exists():
        return
    title, machine = f"SeaweedFS {s3_server.VERSION}", platform.machine()
    log(f"bucket: downloading {title} from conda-forge")
    packages = conda_forge.solve(f"{s3_server.PACKAGE} =={s3_server.VERSION}", title, machine, "bucket")
    if not packages:
        hint = "run an S3 server of your own for the lab: docs/lab.md#buckets"
        raise UserError("bucket", f"conda-forge has no {title} for {machine}", hint)
    with tempfile.TemporaryDirectory(prefix="colonnade-") as downloaded:
        conda_forge.download(packages, Path(downloaded), "bucket", title)
        _install(Path(downloaded))


@as_root
def _install(downloaded: Path) -> None:
    """Copies the downloaded S3 server to its place, readable and executable for all."""
    with new_folder(s3_server.INSTALLED) as folder:
        shutil.copytree(downloaded, folder, symlinks=True, ignore=shutil.ignore_patterns("*.conda"), dirs_exist_ok=True)
        # The server does not run as root.
        for path in (folder.parent, folder, *folder.rglob("*")):
            path.chmod(0o755)
