"""Finds and downloads conda-forge's builds: a Python for the servers, and the lab's S3 server."""

from __future__ import annotations

import asyncio
import hashlib
import os
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from colonnade.build.uv import UnreachableError
from colonnade.errors import UserError
from colonnade.onhost.lib.time_limit import wait_at_most

if TYPE_CHECKING:
    from rattler import Client

CHANNEL = "conda-forge"
MIRROR = "CONDA_CHANNEL_ALIAS"
"""conda's own variable for the address under which it looks for channels."""
PLATFORMS = {"x86_64": "linux-64", "aarch64": "linux-aarch64"}
DEBIAN_13 = {"__glibc": "2.41", "__linux": "6.12", "__unix": "0"}
LIMIT = 600
"""Seconds for one request: a mirror's list of all packages has 50 MB."""


@dataclass(frozen=True, slots=True)
class Package:
    name: str
    version: str
    url: str
    sha256: str


def newest_packages(version: str, machine: str, where: str, limit: float = LIMIT) -> list[Package]:
    """Returns the newest Python of a version such as `3.12`, with the libraries that it needs.

    `where` is the spec's key, for errors. `limit` is in seconds.
    """
    if packages := solve(f"python {version}.*", f"Python {version}", machine, where, limit):
        return packages
    hint = "choose another version, or run the app from a Dockerfile"
    raise UserError(where, f"{CHANNEL} has no Python {version} for {machine}", hint)


def solve(requirement: str, title: str, machine: str, where: str, limit: float = LIMIT) -> list[Package]:
    """Returns the newest package that meets a requirement, with its libraries. Empty if the channel has none."""
    # Here, not above: the library takes a fifth of a second to load.
    import rattler
    from rattler.exceptions import GatewayError, SolverError

    if machine not in PLATFORMS:
        return []
    mirror = os.environ.get(MIRROR)
    channel = rattler.Channel(f"{mirror.rstrip('/')}/{CHANNEL}" if mirror else CHANNEL)
    system = [
        rattler.GenericVirtualPackage(rattler.PackageName(name), rattler.Version(number), rattler.BuildString("0"))
        for name, number in DEBIAN_13.items()
    ]
    platforms = [rattler.Subdir(PLATFORMS[machine]), rattler.Subdir("noarch")]
    gateway = rattler.Gateway(client=_client())
    solving = rattler.solve([channel], [requirement], gateway, platforms, virtual_packages=system)
    try:
        records = asyncio.run(wait_at_most(solving, limit))
    except SolverError:
        return []
    except (GatewayError, TimeoutError) as error:
        raise _unreachable(where, f"cannot look up {title}", error) from error
    packages = (Package(r.name.normalized, str(r.version), r.url, (r.sha256 or b"").hex()) for r in records)
    return sorted(packages, key=lambda package: package.name)


def download(packages: Sequence[Package], folder: Path, where: str, title: str = "Python") -> None:
    """Unpacks each package to a folder of its name. Raises UserError if a package lacks the channel's hash."""
    from rattler.package_streaming import download_to_path, extract

    archives = {package: folder / package.url.rpartition("/")[2] for package in packages}

    async def download_all() -> None:
        client = _client()
        await asyncio.gather(*(download_to_path(client, package.url, path) for package, path in archives.items()))

    try:
        asyncio.run(download_all())
    except RuntimeError as error:
        raise _unreachable(where, f"cannot download {title}", error) from error
    for package, archive in archives.items():
        # The library compares no hash by itself.
        if hashlib.sha256(archive.read_bytes()).hexdigest() != package.sha256:
            problem = f"{archive.name} does not have the hash that {CHANNEL} lists; nothing was changed"
            raise UserError(where, problem, "run the command again. If the error stays, check your proxy or mirror")
        extract(archive, folder / package.name)


def _client() -> Client:
    from rattler import Client
    from rattler.networking import RetryMiddleware

    return Client([RetryMiddleware()], timeout=LIMIT)


def _unreachable(where: str, problem: str, error: Exception) -> UnreachableError:
    hint = f"check the network, or set {MIRROR} to a mirror of {CHANNEL}"
    return UnreachableError(where, problem, hint, detail=str(error))
