"""Projects that need no question, the form of an address, and app factories."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from tests.init.projects import FLASK, NODE, compose, django, initialised

Files = dict[str, str]
APP = {"app.py": FLASK}
FACTORY = {"shop.py": "def Flask(name): return name\ndef create(mode, *, size):\n    return Flask((mode, size))\n"}


@pytest.mark.parametrize("app", [NODE, APP, django(urls="path('admin/', admin.site.urls)")])
def test_a_plain_project_has_no_question(tmp_path: Path, app: Files) -> None:
    assert initialised(tmp_path, app | {"README.md": "# Shop\nSet `DATABASE_URL`, then `npm run dev`."}).risks == {}


@pytest.mark.parametrize(
    ("stated", "value"),
    [("zoo.test", "${DOMAIN}"), ("http://localhost:80/api", "https://${DOMAIN}/api"), ("/zoo", "/zoo")],
)
def test_the_address_keeps_the_form_of_the_projects(tmp_path: Path, stated: str, value: str) -> None:
    assert initialised(tmp_path, compose({"environment": {"BASE_URL": stated}})).app["env"] == {"BASE_URL": value}


def test_media_is_where_a_sum_of_texts_puts_it(tmp_path: Path) -> None:
    files = django("MEDIA_ROOT = BASE + '/films/'\nUPLOAD_DIR = 'parts/'")
    assert initialised(tmp_path, files).app["uploads"] == {"path": "films"}


def test_a_factory_is_called_as_the_project_calls_it(tmp_path: Path) -> None:
    result = initialised(tmp_path, FACTORY | {"Procfile": "web: gunicorn \"shop:create('live', size=2)\""})
    assert (result.app["wsgi"], result.risks) == ("colonnade_app:app", {})
    program = (sys.executable, "-c", "from colonnade_app import app; print(app)")
    assert subprocess.check_output(program, cwd=tmp_path, text=True) == "('live', 2)\n"


def test_the_arguments_of_a_factory_are_asked(tmp_path: Path) -> None:
    assert initialised(tmp_path, FACTORY).risks == {"create()": "failure"}
    assert "app = create(mode=..., size=...)" in (tmp_path / "colonnade_app.py").read_text()
