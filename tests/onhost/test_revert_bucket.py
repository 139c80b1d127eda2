"""A bucket with versioning becomes what it was, whatever was done with the site's key since."""

from __future__ import annotations

import json
from datetime import UTC, datetime

import pytest

from colonnade.components.uploads.api import uploads_bucket_access
from colonnade.errors import UserError
from colonnade.model.app import Bucket
from colonnade.onhost.lib import bucket as client
from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.versions import Version, states
from colonnade.onhost.steps.revert_bucket import (
    bring_back,
    can_delete_versions,
    read_versioning,
    revert_folder,
    survey_folder,
)
from colonnade.operations.backup.versioning import versioning_findings
from colonnade.operations.restore.earlier_bucket import describe_survey
from tests.memory_bucket import DENIED, MemoryBucket
from tests.sites import VAULT

ACCESS = {"name": "backups", "folder": "shop"}
ARCHIVE = "shop/archive/colonnade/17-1"
SEGMENT = f"000000010000000000000001-{'0' * 40}.zst"
INFO, RECORD = "shop/backup/colonnade/backup.info", "shop/takeover.json"
WRITTEN, MOMENT, DELETED, TODAY = 1000, 2000, 3000, 4000


@pytest.fixture
def bucket(monkeypatch):
    """Has a site's files, and one that had expired before the moment. A listing has many pages."""
    bucket = MemoryBucket(page=3, now=WRITTEN)

    def send_once(_bucket, method, key, query, body, headers, _seconds):
        return bucket.answer(method, f"/backups/{key}?{query}", headers or {}, body)

    monkeypatch.setattr(client, "_send_once", send_once)
    bucket.put(INFO, b"first")
    bucket.put("shop/backup/colonnade/expired", b"old")
    bucket.put("shop/backup/colonnade/expired", None)
    for key in (INFO, f"{ARCHIVE}/{SEGMENT[:16]}/{SEGMENT}", "shop/releases/web.json", "shop-b/file"):
        bucket.put(key, key.encode())
    bucket.put("shop/backup/colonnade/bundle", b"large", etag="in-parts-2")
    bucket.now = DELETED
    return bucket


def delete_all(bucket):
    for key in bucket.contents("shop/"):
        bucket.put(key, None)


def overwrite_all(bucket):
    for key in [*bucket.contents("shop/"), "shop/ransom note"]:
        for number in range(4):
            bucket.put(key, b"%d" % number)


def revert(bucket, moment=MOMENT):
    bucket.now += 1000
    list(revert_folder(ACCESS, moment))
    return {key: content for key, content in bucket.contents().items() if "first-written" not in key}


@pytest.mark.parametrize("damage", [delete_all, overwrite_all])
def test_the_folder_becomes_what_it_was_and_that_can_be_repeated_and_undone(bucket, damage):
    before = bucket.contents()
    damage(bucket)
    damaged = bucket.contents()
    assert revert(bucket) == before
    assert revert(bucket) == before
    assert revert(bucket, DELETED + 1) == damaged


def test_a_deletion_in_the_second_of_the_moment_is_undone(bucket):
    before = bucket.contents()
    delete_all(bucket)
    assert revert(bucket, DELETED) == before


def test_a_version_from_before_the_versioning_is_the_oldest_even_if_it_is_marked_as_the_latest():
    versions = [Version("key", "null", 1, True, "first"), Version("key", "2", 1, False, "second")]
    (state,) = states([*versions, Version("key", "3", 5, True, "")], 4)
    assert (state.then.etag, state.now) == ("second", None)


def test_the_archive_keeps_the_first_times_of_its_files(bucket):
    delete_all(bucket)
    for _ in range(2):
        revert(bucket)
        (times,) = bucket.contents(f"{ARCHIVE}/first-written-").values()
        assert json.loads(times) == {SEGMENT: WRITTEN}


def test_the_survey_changes_nothing_and_says_what_would_change(bucket):
    overwrite_all(bucket)
    survey = survey_folder(ACCESS, MOMENT)
    assert set(bucket.requests) == {"GET", "LIST"}
    assert (survey["archived"], survey["releases"]) == (WRITTEN, {"web.json": WRITTEN})
    assert "4 objects come back, and 1 later" in describe_survey("shop", datetime.fromtimestamp(MOMENT, UTC), survey)


@pytest.mark.parametrize(("moment", "hint"), [(TODAY, "was deleted at 19"), (WRITTEN, "noncurrent versions")])
def test_a_moment_without_backups_is_refused(bucket, moment, hint):
    delete_all(bucket)
    with pytest.raises(UserError, match=hint):
        describe_survey("shop", datetime.fromtimestamp(moment, UTC), survey_folder(ACCESS, moment))


@pytest.mark.parametrize("versioning", ["", "Suspended"])
def test_a_bucket_without_versions_is_left_alone_and_doctor_warns(bucket, versioning):
    assert not versioning_findings("backups", *read_versioning(ACCESS))
    bucket.versioning = versioning
    with pytest.raises(Failed, match="keeps no versions"):
        revert(bucket)
    assert set(bucket.requests) == {"GET"}
    (finding,) = versioning_findings("backups", *read_versioning(ACCESS))
    assert finding.severity == "warning" and "keeps no versions" in finding.problem


@pytest.mark.parametrize("deletes_versions", [True, False])
def test_doctor_tries_whether_the_key_deletes_a_version_and_leaves_no_object(bucket, deletes_versions):
    bucket.deletes_versions, before = deletes_versions, bucket.contents()
    assert [can_delete_versions(ACCESS, 0) for _ in range(2)] == [deletes_versions] * 2
    assert bucket.contents() == before


@pytest.mark.parametrize(("refusal", "findings"), [("403: AccessDenied", 1), ("501: NotImplemented", 1), ("503", 0)])
def test_doctor_says_when_it_cannot_know(refusal, findings):
    assert len(versioning_findings("backups", None, refusal)) == findings


@pytest.mark.parametrize("answer", [DENIED, (200, b"<Error><Code>InternalError</Code></Error>")])
def test_a_copy_that_fails_is_an_error(bucket, monkeypatch, answer):
    delete_all(bucket)
    monkeypatch.setattr(bucket, "_write", lambda *_: answer)
    with pytest.raises(Failed, match="cannot bring back"):
        revert(bucket)


def test_somebody_who_goes_on_deleting_is_noticed(bucket):
    delete_all(bucket)
    with pytest.raises(Failed, match="keeps changing"):
        for _ in revert_folder(ACCESS, MOMENT):
            delete_all(bucket)


def test_a_later_takeover_stays_and_a_deleted_record_comes_back(bucket):
    for bucket.now, record in ((WRITTEN, b"first"), (DELETED, b"second")):
        bucket.put(RECORD, record)
    revert(bucket)
    list(bring_back(ACCESS, RECORD, MOMENT, overwrite=False))
    assert bucket.get(RECORD) == b"second"
    bucket.put(RECORD, None)
    list(bring_back(ACCESS, RECORD, MOMENT, overwrite=False))
    assert bucket.get(RECORD) == b"first"


def test_uploads_come_back_and_later_uploads_stay(bucket):
    before = bucket.contents()
    overwrite_all(bucket)
    list(bring_back(ACCESS, "shop/", MOMENT, overwrite=True))
    assert bucket.contents() == before | {"shop/ransom note": b"3"}


@pytest.mark.parametrize(
    ("url", "place"),
    [
        ("https://media.fsn1.example.com", ("fsn1.example.com", 443, "path", "us-east-1")),
        ("https://s3.example.com:9000/media", ("s3.example.com", 9000, "path", "us-east-1")),
        ("https://media.s3.eu-central-1.amazonaws.com", ("s3.eu-central-1.amazonaws.com", 443, "host", "eu-central-1")),
    ],
)
def test_the_bucket_of_uploads_is_found_from_its_url(url, place):
    access = uploads_bucket_access(Bucket(url, "ID", "KEY"), VAULT, "uploads-1")
    assert (access["name"], access["host"], access["port"], access["style"], access["region"]) == ("media", *place)
