"""Projects that need no question, and app factories."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import FLASK, NODE, django, initialised

Files = dict[str, str]
APP = {"app.py": FLASK}
FACTORY = {"shop.py": "def Flask(name): return name\ndef create(mode, *, size):\n    return Flask((mode, size))\n"}


@pytest.mark.parametrize("app", [NODE, APP, django(urls="path('admin/', admin.site.urls)")])
def test_a_plain_project_has_no_question(tmp_path: Path, app: Files) -> None:
    assert initialised(tmp_path, app | {"README.md": "# Shop\nSet `DATABASE_URL`, then `npm run dev`."}).risks == {}


def test_media_is_where_a_sum_of_texts_puts_it(tmp_path: Path) -> None:
    files = django("MEDIA_ROOT = BASE + '/films/'\nUPLOAD_DIR = 'parts/'")
    assert initialised(tmp_path, files).app["uploads"] == {"path": "films"}


def test_the_arguments_of_a_factory_are_asked(tmp_path: Path) -> None:
    assert initialised(tmp_path, FACTORY).risks == {"create()": "failure"}


def test_no_key_repeats_a_default(tmp_path: Path) -> None:
    spec = initialised(tmp_path, APP).spec
    assert list(spec) == ["name", "domain", "servers", "apps"]
    assert spec["apps"] == {"web": {"path": ".", "wsgi": "app:app"}}
