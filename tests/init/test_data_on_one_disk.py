"""Data that an app keeps on one disk."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import NODE, assert_only_faulty_is_asked, compose, django, initialised

Files = dict[str, str]
FIELD = {"wiki/models.py": "scan = models.FileField(upload_to='scans/%Y')"}


def go(*modules: str) -> Files:
    return NODE | {"go.mod": "require (\n" + "".join(f"\t{module}\n" for module in modules) + ")"}


BOTH_DRIVERS = go("a/go-sqlite3 v1", "github.com/lib/pq v1")
READS_URL = {"main.go": 'os.Getenv("DATABASE_URL")'}


@pytest.mark.parametrize(
    ("name", "risk", "faulty", "sound"),
    [
        ("in a file", "data loss", go("modernc.org/sqlite v1"), go("modernc.org/sqlite v1 // indirect")),
        ("in a file", "data loss", go("github.com/mattn/go-sqlite3 v1"), BOTH_DRIVERS | READS_URL),
        ("in a file", "data loss", BOTH_DRIVERS, BOTH_DRIVERS | READS_URL),
        ("in a file", "data loss", go("go.etcd.io/bbolt v1"), go()),
        (
            "in a file",
            "data loss",
            NODE | {"package.json": '{"dependencies": {"better-sqlite3": "1"}}'},
            NODE | {"package.json": '{"devDependencies": {"better-sqlite3": "1"}, "dependencies": {}}'},
        ),
    ],
)
def test_a_database_in_a_file_is_asked(tmp_path: Path, name: str, risk: str, faulty: Files, sound: Files) -> None:
    assert_only_faulty_is_asked(tmp_path, name, risk, faulty, sound)


def test_sqlite_is_asked_once(tmp_path: Path) -> None:
    files = go("modernc.org/sqlite v1") | compose({"volumes": ["kept:/app/db"]})
    assert list(initialised(tmp_path, files).risks.values()).count("data loss") == 1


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
