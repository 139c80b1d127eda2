"""Questions that a kind of fault gets, each beside a like project that must not get it."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import NODE, assert_only_faulty_is_asked, compose, initialised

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
    "ENTRYPOINT": (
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
        compose({"build": "box", "volumes": ["./notes:/code"]}) | {"box/Dockerfile": "FROM a"},
        compose({"build": "box", "volumes": ["./box:/code"]}) | {"box/Dockerfile": "FROM a"},
    ),
}


@pytest.mark.parametrize("name", PAIRS)
def test_only_the_project_with_the_fault_is_asked(tmp_path: Path, name: str) -> None:
    risk, faulty, sound = PAIRS[name]
    assert_only_faulty_is_asked(tmp_path, name, risk, faulty, sound)


def test_a_switch_that_lets_everybody_in_is_not_copied(tmp_path: Path) -> None:
    assert "env" not in initialised(tmp_path, variable("DISABLE_AUTH", "true")).app


def test_rails_runs_in_production_whatever_the_image_says(tmp_path: Path) -> None:
    assert initialised(tmp_path, NODE | RAILS).app["env"]["RAILS_ENV"] == "production"


def test_the_framework_is_found_above_the_folder_that_is_built(tmp_path: Path) -> None:
    assert initialised(tmp_path, built_from("box", "composer.json")).app["secrets"] == ["APP_KEY"]


def test_phoenix_migrates_from_the_folder_of_its_release(tmp_path: Path) -> None:
    files = {"Dockerfile": 'FROM a\nWORKDIR "/opt/shop"', "mix.exs": "{:phoenix,", "rel/overlays/bin/migrate": "a"}
    assert initialised(tmp_path, files).app["migrate"] == "/opt/shop/bin/migrate"


def test_tests_never_get_the_database_of_the_site(tmp_path: Path) -> None:
    assert (
        "env" not in initialised(tmp_path, NODE | {".env.example": "TEST_DATABASE_URL=postgres://localhost/test"}).app
    )


def test_an_example_of_a_compose_file_is_read(tmp_path: Path) -> None:
    text = "services:\n  db: {image: postgres}\n  web: {image: a, volumes: ['kept:/uploads']}"
    assert initialised(tmp_path, NODE | {"compose.yml.example": text}).app["uploads"] == {"path": "/uploads"}


def test_a_factory_with_parameters_counts_where_the_project_calls_it(tmp_path: Path) -> None:
    source = "def create(env):\n    app = Flask('shop')\n    return app\nsite = create(os.environ)"
    assert initialised(tmp_path, {"main.py": source}).app["wsgi"] == "main:site"


def test_rails_serves_its_assets(tmp_path: Path) -> None:
    files = {"config/environments/production.rb": "ENV['RAILS_SERVE_STATIC_FILES'].present?"}
    assert initialised(tmp_path, NODE | RAILS | files).app["env"]["RAILS_SERVE_STATIC_FILES"] == "true"
