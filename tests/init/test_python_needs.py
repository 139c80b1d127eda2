"""What a Python project needs that the site does not give it by itself."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import FLASK, django, initialised

MEDIA = "MEDIA_ROOT = TOP / 'files'\nMEDIA_URL = '/f/'\n"


@pytest.mark.parametrize(
    ("settings", "urls", "url", "risks"),
    [
        (MEDIA, "static(settings.MEDIA_URL, document_root=x)", "/f/", {}),
        (MEDIA, "re_path('^f/(.*)', guarded)", None, {}),
        (MEDIA, "path(f'{settings.MEDIA_URL[1:]}<path:p>', guarded)", None, {}),
        (MEDIA, "response['X-Accel-Redirect'] = '/-/uploads/' + name", None, {"MEDIA_URL": "exposure"}),
        ("MEDIA_ROOT = TOP / 'files'", "", None, {}),
    ],
)
def test_uploads_are_public_only_if_the_project_leaves_them_to_a_web_server(
    tmp_path: Path, settings: str, urls: str, url: str | None, risks: dict[str, str]
) -> None:
    result = initialised(tmp_path, django(settings, urls))
    assert (result.app["uploads"].get("url"), result.risks) == (url, risks)
    assert any("uploads are public" in note for note in result.notes) == bool(url)
    assert "/media/" not in (tmp_path / "colonnade_settings.py").read_text()


def test_steps_that_make_static_files(tmp_path: Path) -> None:
    files = django("COMPRESS_OFFLINE = True") | {"package.json": '{"scripts": {"build": "x"}}', "yarn.lock": ""}
    app = initialised(tmp_path, files).app
    assert app["build"] == "yarn install --frozen-lockfile && yarn run build"
    assert app["collect"].endswith("--noinput && python manage.py compress --force")


def test_an_application_of_a_subclass(tmp_path: Path) -> None:
    files = {"base.py": "import flask\nclass Wiki(flask.Flask): ...\n", "serve.py": "app = Wiki('x')\n"}
    assert initialised(tmp_path, files).app["wsgi"] == "serve:app"


@pytest.mark.parametrize(
    ("url", "risks"), [("'sqlite:///a.db'", ["data loss"]), ("os.getenv('DATABASE_URL', 'sqlite:///a.db')", [])]
)
def test_a_database_in_a_file_that_no_variable_replaces(tmp_path: Path, url: str, risks: list[str]) -> None:
    assert list(initialised(tmp_path, {"app.py": f"{FLASK}connect({url})"}).risks.values()) == risks


def test_a_module_that_is_too_deep_for_python_is_skipped(tmp_path: Path) -> None:
    assert initialised(tmp_path, {"app.py": FLASK, "table.py": "1+" * 100_000 + "1"}).app["wsgi"] == "app:app"


def test_a_comment_creates_no_extension(tmp_path: Path) -> None:
    files = {"app.py": FLASK, "tasks.py": "# Create extension schema first\n"}
    assert "schema" not in str(initialised(tmp_path, files).notes)


def test_an_extension_that_debian_lacks_is_named(tmp_path: Path) -> None:
    result = initialised(tmp_path, django() | {"wiki/migrations/a.py": "run('create extension zombodb')"})
    assert "Debian has no package of the extension zombodb (wiki/migrations/a.py)" in result.notes


def test_a_written_dockerfile_makes_no_key_an_open_question(tmp_path: Path) -> None:
    result = initialised(tmp_path, {**django(), "requirements.txt": "django\npython-ldap\n"})
    assert result.app["dockerfile"] == "Dockerfile"
    assert 'DJANGO_SETTINGS_MODULE = "colonnade_settings"  # from the source' in result.text
    assert "see the open questions" not in result.text
