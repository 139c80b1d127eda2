"""Settings that the site replaces, and those that are in files."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import FLASK, NODE, django, initialised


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


@pytest.mark.parametrize(
    ("name", "settings"),
    [
        ("DATABASES", "DATABASES = {'default': {}, 'archive': {}}"),
        ("DATABASES", "DATABASES = {'default': {}}\nif REPORTS:\n    DATABASES[REPORTS] = {}"),
        ("ALLOWED_HOSTS", "ALLOWED_HOSTS = [f'docs.{HOST}']\nROOT_HOSTCONF = 'wiki.hosts'"),
    ],
)
def test_what_the_settings_for_the_site_drop_is_asked(tmp_path: Path, name: str, settings: str) -> None:
    assert initialised(tmp_path, django(settings)).risks == {name: "failure"}


def test_one_database_is_not_asked(tmp_path: Path) -> None:
    settings = "DATABASES = {'default': {}}\nDATABASES['default'] = {}\nDATABASES['default']['PORT'] = 1"
    assert not initialised(tmp_path, django(settings)).risks


def test_a_second_database_does_not_get_the_url_of_the_first(tmp_path: Path) -> None:
    code = f"{FLASK}os.getenv('DATABASE_URL')\nos.getenv('SCRATCH_DATABASE_URL')"
    result = initialised(tmp_path, {"app.py": code})
    assert ("env" in result.app, result.risks) == (False, {"SCRATCH_DATABASE_URL": "failure"})


def test_the_only_database_may_have_any_prefix(tmp_path: Path) -> None:
    result = initialised(tmp_path, {"app.py": f"{FLASK}os.getenv('ACME_DATABASE_URL')"})
    assert result.app["env"] == {"ACME_DATABASE_URL": "${DATABASE_URL}"}


def test_a_scheme_is_no_url(tmp_path: Path) -> None:
    code = f"{FLASK}os.getenv('DRIVER_PREFIX', 'postgresql+asyncpg://')"
    assert "env" not in initialised(tmp_path, {"app.py": code}).app


@pytest.mark.parametrize(
    "files",
    [
        django("import json\nKEYS = json.load(open('/etc/wiki/keys.json'))"),
        {"app.py": FLASK, "config.py": "VALUES = yaml.safe_load(FILE.read_text())"},
        NODE | {"configuration/base.yaml": "cache: redis://127.0.0.1:6379"},
        NODE | {"config/default.toml": 'signing_secret = "a-long-public-text"'},
        NODE | {"src/main/resources/application.properties": "search.url=http://localhost:9200"},
    ],
)
def test_a_file_of_settings_is_asked(tmp_path: Path, files: dict[str, str]) -> None:
    assert initialised(tmp_path, files).risks["configuration file"] == "failure"


@pytest.mark.parametrize(
    "text",
    [
        "cache: ${CACHE:redis://localhost}\nsecret: <%= ENV['KEY'] %>\npassword: ''",
        "development:\n  url: redis://localhost\nproduction:\n  adapter: redis",
    ],
)
def test_a_file_without_fixed_values_for_production_is_not(tmp_path: Path, text: str) -> None:
    assert "configuration file" not in initialised(tmp_path, NODE | {"config/cache.yml": text}).risks


def test_the_environment_may_have_another_name(tmp_path: Path) -> None:
    code = f"{FLASK}os_env = os.environ\nURL = os_env.get('DATABASE_URL', 'sqlite:///shop.db')"
    assert not initialised(tmp_path, {"app.py": code}).risks


@pytest.mark.parametrize(("method", "closed"), [("None", ["/media/documents"]), ("'direct'", [])])
def test_documents_of_wagtail_are_served_only_by_its_view(tmp_path: Path, method: str, closed: list) -> None:
    settings = "INSTALLED_APPS = ['wagtail.documents']\nMEDIA_ROOT = 'media'\nMEDIA_URL = '/media/'\n"
    spec = initialised(tmp_path, django(f"{settings}WAGTAILDOCS_SERVE_METHOD = {method}")).spec
    assert [rule["path"] for rule in spec.get("access", {}).values()] == closed
