"""Debian's docker for tests, unpacked and not installed: its service would change this computer's firewall."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.lab.waiting import until

PACKAGES = ("docker.io", "containerd", "runc", "tini")
SINCE_DEBIAN_13 = ("docker-cli", "docker-buildx")
WRITTEN = "/run /opt /etc/docker"
"""Whatever its options say, the daemon writes to these."""


@contextmanager
def docker(folder: Path) -> Iterator[dict[str, str]]:
    """Variables with which docker is the only engine. Its builds have no network."""
    if not any(os.access(f"/sys/fs/cgroup/{group}/cgroup.procs", os.W_OK) for group in (".", "cpuset")):
        pytest.skip("docker runs no container where control groups are read-only")
    root = unpack(folder)
    programs = f"{root}/usr/bin:{root}/usr/sbin"
    variables = {"PATH": programs, "DOCKER_HOST": f"unix://{folder}/s", "DOCKER_CONFIG": f"{root}/usr/libexec/docker"}
    script = (
        f"for path in {WRITTEN}; do mount --mkdir -t tmpfs none $path; done; "
        f"PATH={programs}:$PATH exec dockerd --iptables=false --data-root={folder}/data --host=unix://{folder}/s"
    )

    def answers() -> bool:
        return subprocess.run(["docker", "version"], env=os.environ | variables, capture_output=True).returncode == 0

    # It sets sysctls of its own network, and in a container the inherited /proc/sys is read-only.
    with subprocess.Popen(["unshare", "--net", "--mount-proc", "sh", "-ec", script]) as daemon:
        try:
            until(answers, "dockerd should answer")
            yield variables
        finally:
            daemon.terminate()


def unpack(folder: Path) -> Path:
    known = subprocess.check_output(["apt-cache", "pkgnames", "docker-"], text=True).split()
    subprocess.run(["apt-get", "download", *PACKAGES, *set(SINCE_DEBIAN_13) & set(known)], cwd=folder, check=True)
    for package in folder.glob("*.deb"):
        subprocess.run(["dpkg", "--extract", package, folder / "root"], check=True)
    return folder / "root"
