"""Values that `init` chooses or copies."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import (
    FLASK,
    NODE,
    compose,
    django,
    flask,
    image,
    initialised,
)

POSTGRES = {"image": "postgres:17"}
Files = dict[str, str]


@pytest.mark.parametrize(
    ("files", "name", "value"),
    [
        (compose({"environment": {"POSTGRES_IP": "db"}}, db=POSTGRES), "POSTGRES_IP", "${DATABASE_HOST}"),
        (NODE | {"backend/mix.exs": "{:phoenix, 1}"}, "RELEASE_DISTRIBUTION", "none"),
    ],
)
def test_a_variable_has_the_form_that_the_app_takes(tmp_path: Path, files: Files, name: str, value: str) -> None:
    assert initialised(tmp_path, files).app["env"][name] == value


def test_a_proxy_from_the_apps_image_is_not_the_app(tmp_path: Path) -> None:
    files = compose({"command": "nginx -g x", "ports": ["80"]}, shop={"build": ".", "command": "puma"})
    app = initialised(tmp_path, files).app
    assert (app["command"], "processes" in app) == ("puma", False)


def test_the_dockerfile_in_the_root_counts_before_one_that_gets_the_source(tmp_path: Path) -> None:
    files = compose({"build": {"dockerfile": "infra/Dockerfile"}, "volumes": [".:/app"]}) | {"infra/Dockerfile": ""}
    assert initialised(tmp_path, files).app["dockerfile"] == "Dockerfile"


def test_an_example_for_production_is_a_compose_file(tmp_path: Path) -> None:
    text = compose({"volumes": ["kept:/app/uploads"]}, db=POSTGRES)["compose.yaml"]
    files = NODE | {"compose.yml.production-example": text.replace('"image"', "image")}
    assert initialised(tmp_path, files).app["uploads"] == {"path": "/app/uploads"}


def test_symfony_writes_its_cache(tmp_path: Path) -> None:
    assert "var/cache" in initialised(tmp_path, NODE | {"composer.json": "symfony/framework-bundle"}).app["writable"]


def test_long_names_that_begin_alike_are_two_processes(tmp_path: Path) -> None:
    files = NODE | {"Procfile": "worker_of_the_long_queue: work a\nworker_of_the_long_queue_high: work b"}
    assert sorted(initialised(tmp_path, files).app["processes"].values()) == ["work a", "work b"]


def test_a_link_to_manage_py_leads_to_the_app(tmp_path: Path) -> None:
    (tmp_path / "manage.py").symlink_to("site/manage.py")
    assert initialised(tmp_path, django(folder="site/")).app["path"] == "site"


def test_a_demo_counts_after_the_app(tmp_path: Path) -> None:
    files = {"demo.py": FLASK, "shop/__init__.py": "", "shop/web.py": FLASK}
    assert initialised(tmp_path, files).app["wsgi"] == "shop.web:app"


def test_a_health_check_without_a_scheme(tmp_path: Path) -> None:
    assert initialised(tmp_path, image("HEALTHCHECK CMD curl localhost:80/up")).app["health"] == "/up"


@pytest.mark.parametrize(("files", "installs"), [({}, True), ({"node_modules/a.js": ""}, False)])
def test_a_build_needs_its_packages(tmp_path: Path, files: Files, installs: bool) -> None:
    result = initialised(tmp_path, flask("") | {"package.json": '{"scripts": {"build": "vite"}}'} | files)
    assert result.app["build"] == ("npm install && npm run build" if installs else "npm run build")


def test_the_stage_of_the_dockerfile_in_the_root_is_kept(tmp_path: Path) -> None:
    files = compose({"build": {"dockerfile": "./Dockerfile", "target": "app"}, "volumes": [".:/app"]})
    assert initialised(tmp_path, files | {"Dockerfile": "FROM node AS app"}).app["target"] == "app"


def test_an_app_without_a_static_folder_serves_its_own(tmp_path: Path) -> None:
    files = {"app.py": "app = Flask('a', static_folder=None)", "static/a.css": ""}
    assert "static" not in initialised(tmp_path, files).app


def test_a_volume_called_mod_may_have_data(tmp_path: Path) -> None:
    assert initialised(tmp_path, compose({"volumes": ["kept:/srv/mod"]})).risks.get("/srv/mod") == "data loss"
