"""Uploaded files whose content is in a bucket outside the site."""

from __future__ import annotations

import pytest

from tests.lab.backups.storage import LabBucket
from tests.lab.sites import LabSite
from tests.lab.uploaded_files import start_writing, stored, written

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]

UPLOADS = """
[apps.web.uploads]
path = "media"
bucket = "https://media.fsn1.your-objectstorage.com"
access_key = "S3_ID"
secret_key = "S3_KEY"
"""


def test_what_one_server_writes_another_reads(trio: LabSite) -> None:
    trio.spec.write_text(trio.spec.read_text() + UPLOADS)
    trio.lab("up")
    trio.await_verdict()
    with start_writing(trio, "a", "photo", 5) as writing:
        expected, errors = written(writing)
    assert expected and not errors
    assert expected.items() <= stored(trio, "b", "photo").items()
    assert any("/chunks/" in key for key in LabBucket(trio.name).keys("media"))
