"""What a project states in a place or a form other than the usual one, each beside a like project that does not."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import FLASK, NODE, compose, django, initialised

Files = dict[str, str]
STARTED = django() | {"Dockerfile": 'FROM python\nCMD ["/srv/docker/go.sh"]'}
LAYERED = {"Dockerfile": 'FROM a\nENV PORT=80\nENTRYPOINT ["/usr/local/bin/go.sh"]'}
PACKAGE = {"wiki/settings.py": "from .dev import *", "wiki/dev.py": ""}
SERVER = {"app.py": f"{FLASK}os.getenv('DATABASE_SERVER')\nos.getenv('MAIN_DOMAIN')"}

PAIRS: dict[str, tuple[Files, Files]] = {
    "wsgi": (
        STARTED | {"docker/go.sh": "exec uvicorn wiki.asgi:application"},
        STARTED | {"docker/go.sh": "exec gunicorn wiki.wsgi:application"},
    ),
    "`python jobs.py`": (
        NODE | {"README.md": "docker run -d \\\n  shop:3 python jobs.py"},
        NODE | {"README.md": "python setup.py"},
    ),
    "`bin/console shop:install`": (
        NODE | {"README.md": "php bin/console shop:install"},
        NODE | {"README.md": "npm run install"},
    ),
    "`./cli nightly`": (
        NODE | {"docker/etc/crontabs/www": "0 8 * * * cd /app && ./cli nightly"},
        NODE | {"docker/etc/crontabs/www": "# 0 8 * * * ./cli nightly"},
    ),
    "crontab.yml": (NODE | {"crontab.yml": "jobs: []"}, NODE | {"crontab.test.yml": "jobs: []"}),
    "config/example.database.yml": (
        NODE | {"config/example.database.yml": ""},
        NODE | {"lib/example.database.yml": ""},
    ),
    "RUN_MIGRATIONS": (
        NODE | {"contrib/compose/basic.yml": "- RUN_MIGRATIONS=1"},
        NODE | {"contrib/other/basic.yml": "- RUN_MIGRATIONS=1"},
    ),
    "BASE_URL": (NODE | {"config/options.go": '"BASE_URL": {'}, NODE | {"views/options.go": '"BASE_URL": {'}),
    "for mail": (NODE | {"README.md": "Enter your SMTP server under Settings."}, NODE | {"README.md": "Settings"}),
    "`chown -R www /data`": (
        LAYERED | {"docker/usr/local/bin/go.sh": "chown -R www /data\nexec serve"},
        LAYERED | {"docker/usr/share/doc/go.sh": "chown -R www /data\nexec serve"},
    ),
    "wiki/prod.py": (django() | {"wiki/prod.py": "A = ("}, django() | {"wiki/prod.py": "A = ()"}),
    "wiki.dev": (django() | PACKAGE, django() | PACKAGE | {"wiki/settings.py": ""}),
    "HUEY": (
        django("HUEY = {'filename': TOP / 'tasks.sqlite3'}"),
        django("HUEY = {}\nDATABASES = {'default': {'NAME': TOP / 'db.sqlite3'}}"),
    ),
}


@pytest.mark.parametrize("name", PAIRS)
def test_only_the_project_that_states_it_is_asked(tmp_path: Path, name: str) -> None:
    stating, other = PAIRS[name]
    assert name in initialised(tmp_path / "stating", stating).risks
    assert not {name, "DATABASES"} & initialised(tmp_path / "other", other).risks.keys()


def test_a_compose_file_for_development_hides_no_variable_and_shows_its_form(tmp_path: Path) -> None:
    environment = {"DATABASE_SERVER": "postgres://a:b@db/shop", "MAIN_DOMAIN": "shop.test"}
    result = initialised(tmp_path, compose({"volumes": [".:/app"], "environment": environment}) | SERVER)
    assert result.app["env"] == {"DATABASE_SERVER": "${DATABASE_URL}"}
    assert result.risks["MAIN_DOMAIN"] == "failure"


def test_a_service_without_a_command_does_not_vouch_for_the_entry_point(tmp_path: Path) -> None:
    assert 'wsgi = "app:app"  # from app.py\n' in initialised(tmp_path, compose() | {"app.py": FLASK}).text


def test_the_compose_file_of_browser_tests_is_not_the_deployment(tmp_path: Path) -> None:
    text = "services:\n  db: {image: postgres}\n  web: {build: .., command: /bin/bash}"
    assert "command" not in initialised(tmp_path, NODE | {"playwright/compose.yml": text}).app


def test_a_volume_of_two_files_blocks_once(tmp_path: Path) -> None:
    files = compose({"volumes": ["kept:/data"]}) | {"Dockerfile": "FROM a\nVOLUME /data"}
    assert initialised(tmp_path, files).text.count("# UNANSWERED:") == 1


def test_a_comment_among_packages_names_none(tmp_path: Path) -> None:
    image = "FROM python\nRUN apt-get install \\\n  ffmpeg \\\n  # for videos\n  poppler"
    risks = initialised(tmp_path, django() | {"Dockerfile": image}).risks
    assert risks.keys() & {"ffmpeg", "for", "videos", "poppler"} == {"ffmpeg", "poppler"}


def test_a_template_of_variables_is_asked_by_its_names_alone(tmp_path: Path) -> None:
    assert list(initialised(tmp_path, NODE | {"docker/.env.example": "THEME=dark"}).risks) == ["THEME"]
