"""What a project states in its start scripts, or in the code that sets it up."""

from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.spec import load
from tests.init.projects import FLASK, NODE, compose, django, initialised

RAILS = {"Gemfile": "gem 'rails'\n"}
SCRIPT = {"Dockerfile": "FROM a\nEXPOSE 80\nCMD ./start.sh"}
COMMAND = {"shop/management/commands/tidy.py": "import os\nos.environ['CDN_TOKEN']"}
BEAT = "beat: sh -c 'celery -A app beat -s {}'"
PHOTOS = django("MEDIA_ROOT = 'media'\nMEDIA_URL = '/media/'") | {"shop/models.py": "photo = models.ImageField()"}
Files = dict[str, str]


def flask(source: str) -> Files:
    return {"app.py": FLASK + source}


def with_variables(**variables: str) -> Files:
    return compose({"environment": variables})


@pytest.mark.parametrize(
    ("name", "risk", "asked", "not_asked"),
    [
        ("CMD", "destructive", SCRIPT | {"start.sh": "shop seed\nshop"}, SCRIPT | {"start.sh": "echo no seed\nshop"}),
        ("migration of CMD", "failure", SCRIPT | {"start.sh": "a migrate"}, SCRIPT | {"start.sh": "# a migrate"}),
        (
            "ENTRYPOINT",
            "failure",
            {"Dockerfile": "FROM a\nENTRYPOINT tini -- /serve", "Procfile": "worker: send"},
            {"Dockerfile": "FROM a\nENTRYPOINT tini --", "Procfile": "worker: send"},
        ),
        ("RELAY", "failure", with_variables(RELAY="a.myprovider.com"), with_variables(RELAY="off")),
        ("N", "failure", flask("os.environ['N']"), flask("if uses_n:\n  os.environ['N']")),
        ("MEDIA_URL", "exposure", PHOTOS | {"shop/views.py": "from auth import login_required"}, PHOTOS),
        (
            "sqlite3",
            "data loss",
            NODE | {"config/database.yml": "adapter: <%= ENV.fetch('A', 'sqlite3') %>"},
            NODE | {"config/database.yml": "adapter: <%= ENV['A'] || 'postgresql' %>\ntest:\n  adapter: sqlite3"},
        ),
    ],
)
def test_it_is_asked_only_where_it_matters(
    tmp_path: Path, name: str, risk: str, asked: Files, not_asked: Files
) -> None:
    assert initialised(tmp_path / "a", asked).risks.get(name) == risk
    assert initialised(tmp_path / "b", not_asked).risks.get(name) != risk


def test_django_without_a_stated_module_of_settings(tmp_path: Path) -> None:
    files = django() | {"manage.py": "main()", "wiki/settings/__init__.py": "", "wiki/settings/base.py": "A = 1"}
    del files["wiki/settings.py"]
    assert initialised(tmp_path, files).risks["DJANGO_SETTINGS_MODULE"] == "failure"
    assert "from wiki.settings.base import *" in (tmp_path / "colonnade_settings.py").read_text()


def test_what_only_a_command_reads_is_no_required_secret(tmp_path: Path) -> None:
    result = initialised(tmp_path, django() | COMMAND)
    assert "secrets" not in result.app


def test_a_second_database_never_gets_that_of_the_site(tmp_path: Path) -> None:
    source = "os.getenv('TEST_DATABASE_URL')\nos.getenv('EXTERNAL_DB_NAME', 'a')\nos.environ['LEGACY_DB_HOST']"
    result = initialised(tmp_path, flask(source))
    assert (result.app.get("env"), result.risks) == (None, {"LEGACY_DB_HOST": "failure"})


def test_the_parts_of_an_outside_url_are_not_the_sites(tmp_path: Path) -> None:
    result = initialised(tmp_path, with_variables(STATS_DB_URL="https://stats.post.test", STATS_DB_NAME="visits"))
    assert result.app["env"]["STATS_DB_NAME"] == "visits"


def test_a_default_as_an_argument_or_behind_or(tmp_path: Path) -> None:
    source = "os.getenv('LOCKS', 'redis://localhost')\nos.getenv('PAGES') or 'redis://localhost/1'"
    result = initialised(tmp_path, flask(source))
    assert result.app["env"] == {"LOCKS": "${REDIS_URL}", "PAGES": "${REDIS_URL}"}


def test_the_checks_of_fly(tmp_path: Path) -> None:
    assert initialised(tmp_path, NODE | {"fly.toml": '[checks.a]\npath = "/up"'}).app["health"] == "/up"


def test_beat_in_a_shell_runs_once(tmp_path: Path) -> None:
    initialised(tmp_path, flask("") | {"Procfile": BEAT.format("/tmp/beat")})
    (beat,) = load(tmp_path / "colonnade.toml").site.apps[0].processes
    assert beat.once and beat.command.startswith("sh -c")


@pytest.mark.parametrize(("part", "uploads"), [("active_storage/engine", {"path": "storage"}), ("a", None)])
def test_rails_keeps_its_storage_only_if_it_loads_it(tmp_path: Path, part: str, uploads: object) -> None:
    parts = f"require 'action_controller/railtie'\nrequire '{part}'"
    files = NODE | RAILS | {"config/storage.yml": "service: Disk", "config/application.rb": parts}
    assert initialised(tmp_path, files).app.get("uploads") == uploads


def test_next_writes_its_cache(tmp_path: Path) -> None:
    files = NODE | {"package.json": '{"dependencies": {"next": "16"}}'}
    assert initialised(tmp_path, files).app["writable"] == [".next/cache", ".next/server/route-cache"]
