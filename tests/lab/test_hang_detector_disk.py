"""The hang detector as root, with a file system that really hangs."""

from __future__ import annotations

import json
import os
import pwd
import subprocess
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from colonnade.components.patroni.guards import HANG_DETECTOR
from colonnade.lab import host
from tests.failover_model.etcd import Etcd
from tests.failover_model.gateway import gateway
from tests.lab.waiting import until
from tests.sites import designed, install_program

pytestmark = pytest.mark.lab
LEADER = "/service/guestbook/leader"


@pytest.fixture
def data(tmp_path: Path) -> Iterator[Path]:
    """The data folder of a primary. Not below tmp_path, which only root may enter."""
    image = tmp_path / "disk"
    if host.attempt("mkfs.ext4", "-q", str(image), "16M").returncode or not Path("/dev/loop-control").exists():
        pytest.skip("this computer cannot make a disk from a file")
    with TemporaryDirectory() as name:
        subprocess.run(["mount", "-o", "loop", image, name], check=True)
        try:
            Path(name, "postmaster.pid").touch()
            Path(name, "pg_wal").mkdir()
            os.chown(f"{name}/pg_wal", pwd.getpwnam("nobody").pw_uid, -1)
            yield Path(name)
        finally:
            subprocess.run(["umount", name], check=True)


@pytest.fixture
def etcd() -> Etcd:
    return Etcd({LEADER: ("db1", 1), "/service/guestbook/members/db2": ('{"state": "running"}', 1)})


@pytest.fixture
def access(etcd: Etcd) -> Iterator[dict]:
    with TemporaryDirectory() as name, gateway(etcd, Path(name)) as settings:
        Path(name).chmod(0o755)
        yield settings


def test_kills_a_primary_whose_file_system_is_frozen(data: Path, etcd: Etcd, access: dict, tmp_path: Path) -> None:
    program, ran = install_program(designed("guestbook"), "db1", HANG_DETECTOR, tmp_path), tmp_path / "ran"
    settings = program.with_suffix(".json")
    own = {"data": str(data), "socket": f"{data}/missing", "user": "nobody", "frozen_after": 0.5, "etcd": access}
    settings.write_text(json.dumps(json.loads(settings.read_text()) | own))
    (tmp_path / "systemctl").write_text(f"#!/bin/sh\n/usr/bin/id -u >>{ran}\n")
    (tmp_path / "systemctl").chmod(0o755)
    subprocess.run(["fsfreeze", "--freeze", data], check=True)
    with subprocess.Popen([program], env={"PATH": str(tmp_path)}) as hang_detector:
        try:
            until(lambda: LEADER not in etcd.keys, "it should delete the lease", 10)
            assert ran.read_text().startswith("0\n"), "it should kill as root"
        finally:
            hang_detector.kill()
            subprocess.run(["fsfreeze", "--unfreeze", data], check=True)
