"""A site that a release of colonnade has set up with its own code, from its own example."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import pytest

from colonnade import lab
from colonnade.cli.lab import spec_of
from tests.lab.connections import complete
from tests.lab.sites import LabSite, copied
from tests.promises.releases import RELEASES, check_out, command_of

BEFORE_0_4 = RELEASES[:3]
BEFORE_0_5 = RELEASES[:4]
# Their labs leave out the spec's bucket, and need none of its keys. 0.1.0 had no backups.
IGNORING_BUCKETS = BEFORE_0_5[1:]
BUCKET = """
[backups]
bucket = "trio-backups"
endpoint = "s3.example.invalid"
access_key = "S3_ID"
secret_key = "S3_KEY"
"""
SECOND_APP = """
[apps.uploads]
path = "files"
command = "python3 -m http.server $PORT"
host = "files.example.com"
workers = 1
"""
BACKGROUND = """
[apps.web.processes]
queue = { command = "sleep infinity", count = 2 }
port = { command = "python3 -m http.server --bind 127.0.0.1 9777"OVERLAP }

[apps.web.jobs]
tick = { command = "echo ticks", at = "*:*:0/20" }
"""


@contextmanager
def old_site(commit: str, folder: Path) -> Iterator[LabSite]:
    """With the release's command, and with uploads if it has them. Otherwise with a second app of that name."""
    if os.geteuid() != 0:
        pytest.fail("lab tests need root: sudo make test")
    release = check_out(commit, folder / "release")
    site = replace(copied("trio", folder / "site", examples=release / "examples"), command=command_of(release))
    if has_command(site, "uploads"):
        site.spec.write_text(site.spec.read_text().replace("[apps.web]\n", '[apps.web]\nuploads = "media"\n'))
    else:
        (site.spec.parent / "files").mkdir()
        (site.spec.parent / "files/index.html").write_text("second app\n")
        site.spec.write_text(site.spec.read_text() + SECOND_APP)
    overlap = "" if commit in BEFORE_0_4 else ", overlap = false"
    site.spec.write_text(site.spec.read_text() + BACKGROUND.replace("OVERLAP", overlap))
    # The machines are this version's, so that all tests share one image. Its state files go to a copy of the site.
    twin = copied("trio", folder / "twin", examples=folder / "site")
    twin.spec.write_text(site.spec.read_text())
    if commit in IGNORING_BUCKETS:
        site.spec.write_text(site.spec.read_text() + BUCKET)
    twin.lab("down")
    try:
        lab.up(replace(spec_of(twin.session), state=site.state), print)
        site.run("apply", "-e", "lab", "--yes")
        site.run("deploy", "-e", "lab")
        site.await_verdict()
        yield site
    finally:
        complete(site.connections.close())
        twin.lab("down")


def has_command(site: LabSite, name: str) -> bool:
    return site.run(name, "--help", check=False).returncode == 0
