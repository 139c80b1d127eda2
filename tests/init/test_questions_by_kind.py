"""Questions that a kind of fault gets, each beside a like project that must not get it."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import FLASK, NODE, assert_only_faulty_is_asked, compose, django, initialised

RAILS = {"Gemfile": "gem 'rails'\n"}
ASSETS = {"volumes": ["kept:/app/static"]}
Files = dict[str, str]


def variable(name: str, value: str) -> Files:
    return compose({"environment": {name: value}})


def built_from(folder: str, manifest: str) -> Files:
    return compose({"build": folder}) | {f"{folder}/Dockerfile": "FROM php", manifest: "laravel/framework"}


PAIRS: dict[str, tuple[str, Files, Files]] = {
    "FAKE_LOGIN": ("exposure", variable("FAKE_LOGIN", "1"), variable("FAKE_LOGIN", "0")),
    "/app/static": ("data loss", compose(ASSETS), compose(ASSETS, front={"image": "nginx", **ASSETS})),
    "entrypoint": (
        "destructive",
        compose({"entrypoint": "go.sh", "command": "serve"}) | {"docker/go.sh": "rails db:seed"},
        compose({"entrypoint": "go.sh", "command": "serve"}) | {"docker/go.sh": "# rails db:seed"},
    ),
    "migration of CMD": (
        "failure",
        {"Dockerfile": "FROM a\nCMD /opt/bin/serve", "rel/overlays/bin/serve": "#!/bin/sh\n./migrate"},
        {"Dockerfile": "FROM a\nCMD /opt/bin/serve", "serve": "a program that can migrate"},
    ),
    "/code": (
        "data loss",
        compose({"build": "box", "volumes": ["./notes:/code"]}),
        compose({"build": "box", "volumes": ["./box:/code"]}),
    ),
    "SIGN_KEY": ("review", variable("SIGN_KEY", ""), variable("SIGN_KEY", "x")),
}


@pytest.mark.parametrize("name", PAIRS)
def test_only_the_project_with_the_fault_is_asked(tmp_path: Path, name: str) -> None:
    risk, faulty, sound = PAIRS[name]
    assert_only_faulty_is_asked(tmp_path, name, risk, faulty, sound)


def test_a_switch_that_lets_everybody_in_is_not_copied(tmp_path: Path) -> None:
    assert "env" not in initialised(tmp_path, variable("DISABLE_AUTH", "true")).app


@pytest.mark.parametrize(
    ("name", "stated", "value"),
    [("DATABASE_SSL", "true", "false"), ("PGSSLMODE", "require", "disable"), ("REPORTS_DB_SSL", "true", "true")],
)
def test_the_pooler_beside_the_app_is_reached_without_tls(tmp_path: Path, name: str, stated: str, value: str) -> None:
    assert initialised(tmp_path, variable(name, stated)).app["env"] == {name: value}


def test_rails_runs_in_production_whatever_the_image_says(tmp_path: Path) -> None:
    assert initialised(tmp_path, NODE | RAILS).app["env"]["RAILS_ENV"] == "production"


def test_the_framework_is_found_above_the_folder_that_is_built(tmp_path: Path) -> None:
    assert initialised(tmp_path, built_from("box", "composer.json")).app["secrets"] == ["APP_KEY"]


def test_migrations_inside_the_package_are_named(tmp_path: Path) -> None:
    files = {"app.py": f"{FLASK}Migrate(app)", "shop/migrations/env.py": ""}
    assert initialised(tmp_path, files).app["migrate"] == "flask --app app:app db upgrade --directory shop/migrations"


def test_migrations_of_an_unknown_tool_are_open(tmp_path: Path) -> None:
    assert initialised(tmp_path, {"app.py": FLASK, "shop/migrations/first.py": ""}).risks["migrations"] == "failure"


def test_phoenix_migrates_from_the_folder_of_its_release(tmp_path: Path) -> None:
    files = {"Dockerfile": 'FROM a\nWORKDIR "/opt/shop"', "mix.exs": "{:phoenix,", "rel/overlays/bin/migrate": "a"}
    assert initialised(tmp_path, files).app["migrate"] == "/opt/shop/bin/migrate"


@pytest.mark.parametrize("command", ["python back/manage.py qcluster", "cd back && python manage.py qcluster"])
def test_a_command_starts_in_the_folder_of_the_app(tmp_path: Path, command: str) -> None:
    app = initialised(tmp_path, django(folder="back/") | {"Procfile": f"tasks: {command}"}).app
    assert app["processes"] == {"tasks": "python manage.py qcluster"}


def test_a_variable_that_a_helper_reads_gets_the_value_of_the_site(tmp_path: Path) -> None:
    files = {"app.py": f"{FLASK}secret('DB_PASSWORD')", ".env.example": "DB_PASSWORD=x\nDB_USER=y"}
    assert initialised(tmp_path, files).app["env"] == {"DB_PASSWORD": "${DATABASE_PASSWORD}"}


def test_tests_never_get_the_database_of_the_site(tmp_path: Path) -> None:
    assert "env" not in initialised(tmp_path, NODE | {".env.example": "DB_TEST_HOST=db\nDB_TEST_PASSWORD="}).app


def test_an_example_of_a_compose_file_is_read(tmp_path: Path) -> None:
    text = "services:\n  db: {image: postgres}\n  web: {image: a, volumes: ['kept:/uploads']}"
    assert initialised(tmp_path, NODE | {"compose.yml.example": text}).app["uploads"] == {"path": "/uploads"}


def test_a_factory_with_parameters_counts_where_the_project_calls_it(tmp_path: Path) -> None:
    source = "def create(env):\n    app = Flask('shop')\n    return app\nsite = create(os.environ)"
    assert initialised(tmp_path, {"main.py": source}).app["wsgi"] == "main:site"
