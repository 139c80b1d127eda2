"""Questions that a kind of fault gets, each beside a like project that must not get it."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import FLASK, NODE, assert_only_faulty_is_asked, compose, django, initialised

RAILS = {"Gemfile": "gem 'rails'\n"}
PRISMA = {"prisma/schema.prisma": "model A {}", "prisma/migrations/1/migration.sql": ""}
ASSETS = {"volumes": ["kept:/app/static"]}
PACKAGE = {"shop/__init__.py": "", "shop/core/log.py": ""}
Files = dict[str, str]


def variable(name: str, value: str) -> Files:
    return compose({"environment": {name: value}})


def built_from(folder: str, manifest: str) -> Files:
    return compose({"build": folder}) | {f"{folder}/Dockerfile": "FROM php", manifest: "laravel/framework"}


PAIRS: dict[str, tuple[str, Files, Files]] = {
    "FAKE_LOGIN": ("exposure", variable("FAKE_LOGIN", "1"), variable("FAKE_LOGIN", "0")),
    "env.ROOT_URL": ("review", variable("ROOT_URL", "https://old.shop.io"), variable("ROOT_URL", "auto")),
    "/app/static": ("data loss", compose(ASSETS), compose(ASSETS, front={"image": "nginx", **ASSETS})),
    "for mail": ("failure", NODE | {".env.example": "SMTP_HOST="}, NODE | {".env.example": "EMAIL_ADDRESS="}),
    "OKAPI_COOKIE_KEY": (
        "failure",
        NODE | {"internal/config/config.go": 'os.Getenv("OKAPI_COOKIE_KEY")'},
        NODE | {"internal/config/config_test.go": 'os.Getenv("OKAPI_COOKIE_KEY")'},
    ),
    "ARG": ("review", {"Dockerfile": "FROM a\nARG MODE"}, {"Dockerfile": "ARG A=1\nFROM a\nARG A\nARG TARGETARCH"}),
    "COPY": ("failure", built_from("box", "composer.json"), built_from("box", "box/composer.json")),
    "`./start.sh`": (
        "failure",
        RAILS | {"Dockerfile": "FROM a\nENTRYPOINT ./start.sh"},
        RAILS | {"Dockerfile": "FROM a\nENTRYPOINT ./start.sh\nCMD bin/rails server", "start.sh": "exec $@"},
    ),
    "ffmpeg": (
        "failure",
        django() | {"Dockerfile": "FROM python\nRUN apt-get install -y gcc ffmpeg"},
        django() | {"Dockerfile": "FROM python\nRUN apt-get install -y gcc libpq-dev\nRUN pip install ffmpeg"},
    ),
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
    "health page": ("failure", django(urls="path('setup/', setup)"), django(urls="path('admin/', admin.site.urls)")),
    "/code": (
        "data loss",
        compose({"build": "box", "volumes": ["./notes:/code"]}),
        compose({"build": "box", "volumes": ["./box:/code"]}),
    ),
    "imports": (
        "failure",
        PACKAGE | {"shop/app.py": f"import core.log\n{FLASK}"},
        PACKAGE | {"shop/app.py": f"import shop.core.log\n{FLASK}"},
    ),
    "broker of Celery": (
        "failure",
        {"app.py": f"{FLASK}c.conf.update(A)", "tasks.py": "c = Celery()"},
        {"app.py": FLASK, "tasks.py": "c = Celery()\nc.conf.update(A)"},
    ),
    "SIGN_KEY": ("failure", variable("SIGN_KEY", ""), variable("SIGN_KEY", "x")),
    "EMAIL_HOST": ("failure", django("EMAIL_HOST = '<your host>'"), django("EMAIL_HOST = 'smtp.shop.io'")),
    "URL_HOST": ("failure", NODE | {"README.md": "URL_HOST"}, variable("URL_HOST", "a") | {"README.md": "URL_HOST"}),
    "ADMIN_PORT": ("failure", NODE | {"config.js": "env.ADMIN_PORT"}, NODE | {"config.js": "// env.ADMIN_PORT"}),
    "/backups": (
        "failure",
        NODE | {"README.md": "docker run -v ./kept:/backups shop"},
        NODE | {"README.md": "docker run -v ./kept:/var/lib/postgresql/backups postgres"},
    ),
    "`python manage.py createcachetable`": (
        "failure",
        django() | {"Dockerfile": "FROM python\nCMD ./go.sh", "go.sh": "python manage.py createcachetable"},
        django() | {"Dockerfile": "FROM python\nCMD ./go.sh", "go.sh": "python manage.py migrate"},
    ),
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


def test_a_guide_has_the_whole_name_of_a_variable(tmp_path: Path) -> None:
    files = {"README.md": "SHOP_SIGNING_KEY", "config.go": '`env:"SIGNING_KEY"`\n// OLD_SALT'}
    assert list(initialised(tmp_path, NODE | files).risks) == ["SHOP_SIGNING_KEY"]


def test_a_factory_with_parameters_counts_where_the_project_calls_it(tmp_path: Path) -> None:
    source = "def create(env):\n    app = Flask('shop')\n    return app\nsite = create(os.environ)"
    assert initialised(tmp_path, {"main.py": source}).app["wsgi"] == "main:site"


@pytest.mark.parametrize(("folder", "is_asked"), [("frontend/app", True), ("node_modules/a", False)])
def test_a_front_end_two_folders_deep(tmp_path: Path, folder: str, is_asked: bool) -> None:
    files = {"app.py": FLASK, f"{folder}/package.json": '{"scripts": {"build": "vite build"}}'}
    assert ("build" in initialised(tmp_path, files).risks) == is_asked
