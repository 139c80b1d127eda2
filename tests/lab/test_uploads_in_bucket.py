"""Uploaded files whose content is in a bucket outside the site."""

from __future__ import annotations

import subprocess

import pytest

from tests.lab.backups.storage import storage
from tests.lab.sites import LabSite
from tests.lab.uploaded_files import start_writing, stored, written

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]

UPLOADS = """
[apps.web.uploads]
path = "media"
bucket = "https://{endpoint}/media"
ca = "storage.pem"
access_key = "S3_ID"
secret_key = "S3_KEY"
"""


def test_what_one_server_writes_another_reads(trio: LabSite) -> None:
    site, host = trio, trio.network.gateway
    with storage(site.spec.parent, host, "media") as server:
        site.spec.write_text(site.spec.read_text() + UPLOADS.format(endpoint=server.endpoint))
        for name in ("S3_ID", "S3_KEY"):
            site.run("secrets", "set", name, "-e", "lab", stdin="test")
        site.run("apply", "-e", "lab", "--yes")
        site.run("deploy", "-e", "lab")
        site.await_verdict()
        with start_writing(site, "a", "photo", 5) as writing:
            expected, errors = written(writing)
        assert expected and not errors
        assert expected.items() <= stored(site, "b", "photo").items()
        listed = subprocess.run(["curl", "-sfk", f"https://{server.endpoint}/media"], capture_output=True, check=True)
        assert b"/chunks/" in listed.stdout
