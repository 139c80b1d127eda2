"""Questions that a kind of fault gets, each beside a like project that must not get it."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.recognition.projects import FLASK, NODE, compose, django, initialised

RAILS = {"Gemfile": "gem 'rails'\n"}
PRISMA = {"prisma/schema.prisma": "model A {}", "prisma/migrations/1/migration.sql": ""}
STAGES = "FROM node AS build\nFROM node\nCOPY --from=build /app/out ./\n"
ASSETS = {"volumes": ["kept:/app/static"]}
Files = dict[str, str]


def variable(name: str, value: str) -> Files:
    return compose({"environment": {name: value}})


def built_from(folder: str, manifest: str) -> Files:
    return compose({"build": folder}) | {f"{folder}/Dockerfile": "FROM php", manifest: "laravel/framework"}


PAIRS: dict[str, tuple[str, Files, Files]] = {
    "FAKE_LOGIN": ("exposure", variable("FAKE_LOGIN", "1"), variable("FAKE_LOGIN", "0")),
    "ROOT_URL": ("review", variable("ROOT_URL", "https://old.shop.io"), variable("ROOT_URL", "/shop")),
    "/app/static": ("data loss", compose(ASSETS), compose(ASSETS, front={"image": "nginx", **ASSETS})),
    "for mail": ("failure", NODE | {".env.example": "SMTP_HOST="}, NODE | {".env.example": "EMAIL_ADDRESS="}),
    "COOKIE_KEY": (
        "failure",
        NODE | {"internal/config/config.go": 'os.Getenv("COOKIE_KEY")'},
        NODE | {"internal/config/config_test.go": 'os.Getenv("COOKIE_KEY")'},
    ),
    "ARG": ("review", {"Dockerfile": "FROM a\nARG MODE"}, {"Dockerfile": "ARG A=1\nFROM a\nARG A\nARG TARGETARCH"}),
    "COPY": ("failure", built_from("box", "composer.json"), built_from("box", "box/composer.json")),
    "CMD": (
        "failure",
        RAILS | {"Dockerfile": "FROM a\nENTRYPOINT ./start.sh"},
        RAILS | {"Dockerfile": "FROM a\nENTRYPOINT ./start.sh\nCMD bin/rails server"},
    ),
    "migrations": (
        "failure",
        PRISMA | {"Dockerfile": STAGES},
        PRISMA | {"Dockerfile": f"{STAGES}COPY --from=build /app/node_modules node_modules"},
    ),
    "system packages": (
        "failure",
        django() | {"Dockerfile": "FROM python\nRUN apt-get install -y gcc ffmpeg"},
        django() | {"Dockerfile": "FROM python\nRUN apt-get install -y gcc libpq-dev\nRUN pip install ffmpeg"},
    ),
    "commands of the image": (
        "failure",
        django() | {"Dockerfile": "FROM python\nCMD ./go.sh", "go.sh": "python manage.py createcachetable"},
        django() | {"Dockerfile": "FROM python\nCMD ./go.sh", "go.sh": "python manage.py migrate"},
    ),
}


@pytest.mark.parametrize("name", PAIRS)
def test_only_the_project_with_the_fault_is_asked(tmp_path: Path, name: str) -> None:
    risk, faulty, sound = PAIRS[name]
    assert initialised(tmp_path / "faulty", faulty).risks.get(name) == risk
    assert name not in initialised(tmp_path / "sound", sound).risks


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
