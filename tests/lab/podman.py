"""podman for tests on any computer, a container or a virtual machine too, and stand-ins for the usual base images."""

from __future__ import annotations

import json
import resource
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from colonnade.lab import apt_sources, image

CLIENTS = ("/etc/pip.conf", "/etc/npmrc", "/etc/ssl/certs/ca-certificates.crt")
"""This computer's settings for package registries: builds see them, images do not get them.

Those of its users may have tokens, and are not for programs from elsewhere.
"""
DEBIAN = "docker.io/library/debian:trixie-slim"
INSTALL = "apt-get update && apt-get install -y --no-install-recommends"
PYTHON = (
    f"{INSTALL} python3 python3-dev python3-pip && ln -s /usr/bin/python3 /usr/local/bin/python"
    " && rm /usr/lib/python3*/EXTERNALLY-MANAGED"
)
"""As in the real image, Python has its headers, and pip installs beside Debian's packages."""
LIMITS = {"nofile": (resource.RLIMIT_NOFILE, 1 << 20), "nproc": (resource.RLIMIT_NPROC, 1 << 15)}
"""podman's own, which are more than some containers may have."""


def settings(mounted: tuple[str, ...]) -> str:
    """As in containers.conf."""
    hard = {name: resource.getrlimit(limit)[1] for name, (limit, _) in LIMITS.items()}
    allowed = {name: most if hard[name] == -1 else min(most, hard[name]) for name, (_, most) in LIMITS.items()}
    limits = [f"{name}={value}:{value}" for name, value in allowed.items()]
    mounts = [f"{path}:{path}:ro" for path in mounted if Path(path).is_file()]
    return f"[containers]\ndefault_ulimits = {json.dumps(limits)}\nvolumes = {json.dumps(mounts)}\n"


@contextmanager
def podman(folder: Path, mounted: tuple[str, ...] = CLIENTS) -> Iterator[None]:
    """Builds work from here on: each RUN in a chroot, since a container may not start others."""
    for program in ("podman", "busybox"):
        if not shutil.which(program):
            pytest.fail(f"{program} is missing: scripts/setup lab tests")
    (folder / "containers.conf").write_text(settings(mounted))
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("CONTAINERS_CONF", str(folder / "containers.conf"))
        patch.setenv("BUILDAH_ISOLATION", "chroot")
        yield


def has(name: str) -> bool:
    return subprocess.run(["podman", "image", "exists", name], check=False).returncode == 0


def import_debian(folder: Path) -> None:
    """A stand-in for debian:trixie-slim, from this computer's mirror. podman keeps it for the next run."""
    if has(DEBIAN):
        return
    sources = apt_sources.image_sources(apt_sources.host_sources(), image.SUITE)
    options = ["--variant=apt", "--include=ca-certificates"]
    subprocess.run(["mmdebstrap", *options, image.SUITE, folder / "base.tar", *sources], check=True)
    subprocess.run(["podman", "import", folder / "base.tar", DEBIAN], check=True)
    (folder / "base.tar").unlink()


def build_base(name: str, folder: Path, commands: str) -> None:
    """A stand-in for another image: Debian after these commands."""
    import_debian(folder)
    if not has(name):
        text = f"FROM {DEBIAN}\nRUN {commands}\n"
        subprocess.run(["podman", "build", f"--tag={name}", "--file=-", folder], input=text, text=True, check=True)


def build_python(folder: Path) -> None:
    build_base("docker.io/library/python:3.13-slim", folder, PYTHON)
