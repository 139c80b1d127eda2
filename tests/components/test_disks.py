"""The programs that make, extend and mount an app's disk."""

from __future__ import annotations

import os
import subprocess
import sys

import pytest

from colonnade.onhost.programs.disks.reserve import GB, objection


@pytest.mark.parametrize(
    ("size", "has", "free", "reason"),
    [
        (5, 0, 30, None),
        (6, 0, 30, "a quarter of the server's disk must stay free, so there is room for 5 GB, not for 6 GB"),
        (7, 2, 30, None),
        (1, 0, 10, "a quarter of the server's disk must stay free, so there is room for 0 GB, not for 1 GB"),
        (1, 2, 90, 'the disk has 2 GB and cannot shrink: set its size to "2G" or more'),
    ],
)
def test_a_disk_never_shrinks_and_leaves_a_quarter_of_the_server_free(size, has, free, reason):
    assert objection(size * GB, has * GB, free * GB, 100 * GB) == reason


@pytest.mark.lab
@pytest.mark.skipif(not os.access("/dev/loop-control", os.W_OK), reason="needs loop devices")
def test_a_disk_grows_and_keeps_its_files(tmp_path):
    start = "import sys; from colonnade.onhost.programs.disks.$1 import main; main(*sys.argv[2:])"
    # The server's disk is a file system of its own, since this computer's may have less than a quarter free.
    script = f"""program() {{ {sys.executable} -c "{start}" "$@" >&2; }}
        truncate -s 4G disk; mkfs.ext4 -q disk; mkdir server; mount -o loop disk server; cd server
        mkdir mount
        program reserve $PWD/image 1; program mount $PWD daemon
        echo kept >mount/files/file
        program reserve $PWD/image 2; program mount $PWD nobody
        cat mount/files/file; stat -c '%U %a' image mount/files; stat -c %U mount/files/file; df -BG --output=size mount
        program reserve $PWD/image 1 || echo refused
        umount mount; losetup --associated image"""
    try:
        done = subprocess.run(["unshare", "--mount", "sh", "-ec", script], cwd=tmp_path, capture_output=True, text=True)
    finally:
        (tmp_path / "disk").unlink(missing_ok=True)
    expected = "kept root 600 nobody 700 nobody 1G-blocks 2G refused"
    assert (done.returncode, " ".join(done.stdout.split())) == (0, expected), done.stderr
