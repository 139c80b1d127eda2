"""What a Python project needs that the site does not give it by itself."""

from __future__ import annotations

import ast
from pathlib import Path

import pytest

from tests.init.projects import FLASK, NODE, django, initialised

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


def test_a_module_that_is_too_deep_for_python_is_skipped(tmp_path: Path) -> None:
    assert (
        initialised(tmp_path, {"app.py": FLASK, "table.py": "1+" * 100_000 + "os.getenv('A')"}).app["wsgi"] == "app:app"
    )


@pytest.mark.parametrize(
    ("files", "line"),
    [
        (django() | {"requirements.txt": "celery[redis]"}, 'worker = "COMMAND"'),
        (django() | {"requirements.txt": "django_rq==3"}, 'worker = "COMMAND"'),
        ({"app.py": FLASK, "requirements.txt": "Flask-Migrate"}, 'migrate = "COMMAND"'),
        ({"app.py": FLASK, "requirements.txt": "psycopg"}, 'migrate = "COMMAND"'),
        (NODE | {"package.json": '{"dependencies": {"@prisma/client": "7"}}'}, 'migrate = "COMMAND"'),
    ],
)
def test_a_usual_tool_is_a_question_unless_the_project_declares_its_command(tmp_path, files, line):
    result = initialised(tmp_path / "asked", files)
    assert list(result.risks.values()) == ["failure"] and line in result.text.partition("# open:")[2]
    assert line not in result.text.partition("# open:")[0]
    procfile = {"Procfile": "worker: python work.py\nrelease: python migrate.py"}
    assert initialised(tmp_path / "declared", files | procfile).risks == {}


def test_a_large_project_shows_progress(tmp_path, capsys):
    initialised(tmp_path, {"app.py": FLASK} | {f"shop/part{number}.py": "" for number in range(300)})
    assert "reading Python files: 300 of 301\n" in capsys.readouterr().err


@pytest.mark.parametrize("app", [{"app.py": FLASK}, django(MEDIA)], ids=["Flask", "Django"])
def test_a_module_that_names_nothing_of_the_app_is_not_parsed(tmp_path, monkeypatch, app):
    parsed, parse = [], ast.parse
    monkeypatch.setattr(ast, "parse", lambda text, *rest, **named: parsed.append(text) or parse(text, *rest, **named))
    initialised(tmp_path, app | {"prices.py": "def net(gross): return gross", "mail.py": "os.getenv('RELAY')"})
    assert b"os.getenv('RELAY')" in parsed and b"def net(gross): return gross" not in parsed


def test_a_module_with_variables_that_cannot_be_parsed_is_named(tmp_path):
    notes = initialised(tmp_path, {"app.py": FLASK, "mail.py": "print os.getenv('RELAY')"}).notes
    assert any("cannot parse mail.py" in note for note in notes)
