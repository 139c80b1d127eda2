"""Data that an app keeps on one disk."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import compose, django, initialised

Files = dict[str, str]
FIELD = {"wiki/models.py": "scan = models.FileField(upload_to='scans/%Y')"}


def test_the_folder_of_a_database_may_hold_other_files(tmp_path: Path) -> None:
    assert "other files" in initialised(tmp_path, compose({"volumes": ["kept:/app/database"]})).text


def test_files_of_models_need_a_folder(tmp_path: Path) -> None:
    assert initialised(tmp_path / "faulty", django() | FIELD).risks["MEDIA_ROOT"] == "data loss"
    assert "MEDIA_ROOT" not in initialised(tmp_path / "sound", django("MEDIA_ROOT = TOP / 'media'") | FIELD).risks
    in_bucket = django("DEFAULT_FILE_STORAGE = 'storages.backends.s3.S3Storage'")
    assert "MEDIA_ROOT" not in initialised(tmp_path / "bucket", in_bucket | FIELD).risks


@pytest.mark.parametrize(
    "storage",
    [
        "if os.getenv('BUCKET'):\n    DEFAULT_FILE_STORAGE = 'storages.backends.s3.S3Storage'",
        "STORAGES = {'default': {'BACKEND': 'storages.backends.s3.S3Storage' if BUCKET else ON_DISK}}",
        "STORAGES = {'default': ON_DISK, 'staticfiles': {'BACKEND': 'storages.backends.s3.S3Storage'}}",
    ],
)
def test_uploads_get_a_folder_unless_they_always_go_to_a_bucket(tmp_path: Path, storage: str) -> None:
    files = django(f"MEDIA_ROOT = TOP / 'media'\n{storage}") | FIELD
    assert initialised(tmp_path, files).app["uploads"] == {"path": "media"}


def test_the_url_of_an_optional_bucket_is_not_replaced(tmp_path: Path) -> None:
    bucket = "if BUCKET:\n    DEFAULT_FILE_STORAGE = 'storages.backends.s3.S3Storage'\n    MEDIA_URL = BUCKET_URL"
    initialised(tmp_path, django(f"MEDIA_ROOT = TOP / 'media'\nMEDIA_URL = '/media/'\n{bucket}"))
    assert "MEDIA_URL" not in (tmp_path / "colonnade_settings.py").read_text()


@pytest.mark.parametrize(("other_app", "is_collected"), [("wiki", False), ("django.contrib.staticfiles", True)])
def test_collectstatic_needs_the_app_that_has_it(tmp_path: Path, other_app: str, is_collected: bool) -> None:
    settings = f"INSTALLED_APPS = ['django.contrib.contenttypes', '{other_app}']\nSTATIC_URL = '/assets/'"
    app = initialised(tmp_path, django(settings)).app
    assert [key in app for key in ("collect", "static", "static_url")] == [is_collected] * 3
