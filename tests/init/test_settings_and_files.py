"""Settings that the site replaces, and those that are in files."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import FLASK, django, initialised


@pytest.mark.parametrize("default", ["wiki.conf", "wiki.conf.base"])
def test_settings_for_production_count_before_a_part_of_them(tmp_path: Path, default: str) -> None:
    files = {
        "manage.py": f"import os\nos.environ.setdefault('DJANGO_SETTINGS_MODULE', '{default}')",
        "wiki/conf/__init__.py": '"""Settings."""',
        "wiki/conf/base.py": "MEDIA_ROOT = 'media'",
        "wiki/conf/production.py": "from .base import *",
    }
    assert initialised(tmp_path, django() | files).app["uploads"] == {"path": "media"}
    assert "from wiki.conf.production import" in (tmp_path / "colonnade_settings.py").read_text()


def test_a_second_database_does_not_get_the_url_of_the_first(tmp_path: Path) -> None:
    code = f"{FLASK}os.getenv('DATABASE_URL')\nos.getenv('SCRATCH_DATABASE_URL')"
    result = initialised(tmp_path, {"app.py": code})
    assert ("env" in result.app, result.state("SCRATCH_DATABASE_URL")) == (False, "left out")


def test_a_scheme_is_no_url(tmp_path: Path) -> None:
    code = f"{FLASK}os.getenv('DRIVER_PREFIX', 'postgresql+asyncpg://')"
    assert "env" not in initialised(tmp_path, {"app.py": code}).app


def test_the_environment_may_have_another_name(tmp_path: Path) -> None:
    code = f"{FLASK}os_env = os.environ\nURL = os_env.get('DATABASE_URL', 'sqlite:///shop.db')"
    assert not initialised(tmp_path, {"app.py": code}).risks


@pytest.mark.parametrize(("method", "closed"), [("None", ["/media/documents"]), ("'direct'", [])])
def test_documents_of_wagtail_are_served_only_by_its_view(tmp_path: Path, method: str, closed: list) -> None:
    settings = "INSTALLED_APPS = ['wagtail.documents']\nMEDIA_ROOT = 'media'\nMEDIA_URL = '/media/'\n"
    spec = initialised(tmp_path, django(f"{settings}WAGTAILDOCS_SERVE_METHOD = {method}")).spec
    assert [rule["path"] for rule in spec.get("access", {}).values()] == closed
