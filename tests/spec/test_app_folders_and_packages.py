"""What `check` says about writable folders, the public part of uploads, and packages without an effect."""

import pytest

from colonnade.errors import UserError
from colonnade.spec import load

HEAD = 'name = "shop"\ndomain = "a.example.com"\nservers.all.a = "203.0.113.2"\n[apps.web]\npath = "."\nwsgi = "a:b"\n'


def loaded(folder, keys):
    (folder / "colonnade.toml").write_text(HEAD + keys)
    return load(folder / "colonnade.toml")


@pytest.mark.parametrize(
    ("keys", "problem"),
    [
        *((f'writable = ["{path}"]', "not below the app's folder") for path in (".", "/var/log", "a/../..")),
        ('writable = ["static/css"]\nstatic = "static"', 'overlaps "static" of static'),
        ('writable = ["data"]\nuploads = "data/media"', 'overlaps "data/media" of uploads'),
        ('writable = ["a", "./a/b"]', 'overlaps "a" of writable'),
        ('env.FILES = "${UPLOADS}/a"', "no uploads to refer to"),
        ('uploads = "media"\nenv.STORE = "sqlite:///${UPLOADS}/a.db"', "is a SQLite database"),
        ('uploads = { path = "media", public = "images" }', "no effect without url"),
        ('uploads = { path = "media", url = "/media/", public = "a/.." }', "no folder below media"),
        ('database.schemas = ["pg_jobs"]', "does not begin with pg_"),
    ],
)
def test_what_is_refused(tmp_path, keys, problem):
    with pytest.raises(UserError, match=problem):
        loaded(tmp_path, keys)


def test_packages_without_an_effect_are_named(tmp_path):
    notes = str(loaded(tmp_path, 'python = "3.12"\npackages = ["locales", "python3-ldap"]').notes)
    assert "locales-all" in notes and "has python3-ldap" in notes
    assert "packages" not in str(loaded(tmp_path, 'packages = ["locales-all", "python3-ldap"]').notes)
