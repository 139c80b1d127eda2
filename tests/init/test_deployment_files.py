"""Compose, Dockerfiles, the files of other platforms, and the conventions of frameworks."""

from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.errors import UserError
from tests.init.projects import FLASK, NODE, compose, django, initialised

STAGES = "FROM node:24 AS dev\nFROM dev AS prod\nEXPOSE 3000\nFROM dev AS debug\nEXPOSE 9229\n"


def test_scalars_are_those_of_compose(tmp_path: Path) -> None:
    text = "services:\n web:\n  image: a\n  ports:\n  - 22:40\n  environment: {A: no, B: 1:30, C: 010, D: 1.10}\n"
    app = initialised(tmp_path, {"compose.yaml": text}).app
    assert (app["port"], app["env"]) == (40, {"A": "no", "B": "1:30", "C": "8", "D": "1.1"})


def test_include_and_extends(tmp_path: Path) -> None:
    services = "services:\n  web: {extends: {file: ../base.yaml, service: base}, environment: [B=3]}\n"
    files = {
        "compose.yaml": "include: [parts/app.yaml]\n",
        "parts/app.yaml": f"{services}  mail: {{extends: web, command: node queue.js}}\n",
        "base.yaml": "services:\n  base: {build: ., environment: {A: 1, B: 2}}\n",
    }
    app = initialised(tmp_path, NODE | files).app
    assert (app["path"], app["env"], app["processes"]) == (".", {"A": "1", "B": "3"}, {"mail": "node queue.js"})


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("include: [compose.yaml]", "steps of include and extends"),
        ("services: {a: {extends: a}}", "steps of include and extends"),
        ("include: [oci://registry.invalid/a]", "is not a local file"),
        ("a0: &a0 [x]\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}]\n" for n in range(40)), "500,000 values"),
    ],
    ids=["include", "extends", "remote", "aliases"],
)
def test_a_file_without_end_is_refused(tmp_path: Path, text: str, error: str) -> None:
    with pytest.raises(UserError, match=error):
        initialised(tmp_path, {"compose.yaml": text})


@pytest.mark.parametrize(
    ("service", "state"),
    [
        ({"command": "node a.js", "profiles": ["x"]}, "left out"),
        ({"command": "node a.js", "restart": "no"}, "left out"),
        ({"command": "npm run dev"}, "left out"),
        ({"command": "npm test"}, "open"),
        ({"command": "rake db:migrate db:seed"}, "open"),
        ({"command": "prisma migrate reset", "restart": "no"}, "open"),
    ],
)
def test_a_one_off_command_is_no_process(tmp_path: Path, service: dict[str, object], state: str) -> None:
    result = initialised(tmp_path, compose(other={"build": ".", **service}))
    assert result.state("other") == state
    assert not {"processes", "jobs", "migrate"} & result.app.keys()


def test_an_entry_point_replaces_the_command_of_the_image(tmp_path: Path) -> None:
    app = initialised(tmp_path, compose({"entrypoint": ["node", "a.js"]}, b={"build": ".", "entrypoint": "b"})).app
    assert (app["entrypoint"], app["command"], app["processes"]) == ("", "node a.js", {"b": "b"})


def test_a_compose_file_for_development(tmp_path: Path) -> None:
    web = {"build": {"target": "dev"}, "command": "nodemon", "volumes": ["n:/a/node_modules", "./src:/a/src"]}
    result = initialised(tmp_path, compose(web) | {"Dockerfile": STAGES})
    assert result.app == {"path": ".", "dockerfile": "Dockerfile", "target": "prod", "port": 3000}
    assert any("is for development" in note for note in result.notes)


def test_services_are_known_by_the_name_of_their_image(tmp_path: Path) -> None:
    images = {"rest": "postgrest/postgrest", "olap": "clickhouse/clickhouse-server", "mail": "axllent/mailpit"}
    result = initialised(tmp_path, compose(**{name: {"image": image} for name, image in images.items()}))
    assert set(result.risks) == {"rest", "olap"}
    assert result.text.count("# open:") == 1


def test_lists_of_processes(tmp_path: Path) -> None:
    files = {
        "etc/uwsgi.ini": "[uwsgi]\nattach-daemon = ./manage.py alerts\ncron = -5 -1 -1 -1 -1 ./tidy\n",
        "supervisord.conf": "[program:web]\ncommand=gunicorn a\n[program:index]\ncommand=python index.py\n",
    }
    result = initialised(tmp_path, django() | files)
    assert ("processes" in result.app, result.risks) == (False, dict.fromkeys(files, "failure"))


KAMAL = """
servers: {web: [192.0.2.1], mail: {cmd: node queue.js}}
proxy: {app_port: 81, healthcheck: {path: /ok}}
env: {secret: [LICENCE]}
volumes: ["u:/srv/uploads"]
"""
FLY = """
processes = {app = "node web.js", mail = "node queue.js"}
deploy.release_command = "node up.js"
mounts = {destination = "/srv/uploads"}
http_service = {internal_port = 81, checks = [{path = "/ok"}]}
"""
HEROKU = {
    "Procfile": "web: node web.js\nmail: node queue.js\nrelease: node up.js\n",
    "app.json": '{"env":{"A_KEY":{}}}',
}
SERVED = {"port": 81, "health": "/ok", "uploads": {"path": "/srv/uploads"}}
COMMANDS = {"command": "node web.js", "migrate": "node up.js"}


@pytest.mark.parametrize(
    ("files", "keys"),
    [
        ({"config/deploy.yml": KAMAL}, SERVED | {"secrets": ["LICENCE"]}),
        ({"fly.toml": FLY}, SERVED | COMMANDS),
        (HEROKU, COMMANDS | {"secrets": ["A_KEY"]}),
    ],
    ids=["Kamal", "Fly", "Heroku"],
)
def test_other_platforms(tmp_path: Path, files: dict[str, str], keys: dict[str, object]) -> None:
    common = {"path": ".", "dockerfile": "Dockerfile", "processes": {"mail": "node queue.js"}}
    assert initialised(tmp_path, {"Dockerfile": "FROM node"} | files).app == common | keys


@pytest.mark.parametrize(
    ("manifest", "path", "file"), [("go.mod", ".", "ops/app/Dockerfile"), ("ops/app/go.mod", "ops/app", "Dockerfile")]
)
def test_a_dockerfile_in_a_subfolder(tmp_path: Path, manifest: str, path: str, file: str) -> None:
    files = {"ops/app/Dockerfile": "FROM php:8-apache\n", "nginx/Dockerfile": "", manifest: ""}
    app = initialised(tmp_path, files).app
    assert (app["path"], app["dockerfile"], app["writable"][0]) == (path, file, "/var/run/apache2")


def test_rails(tmp_path: Path) -> None:
    files = {
        "Dockerfile": "FROM ruby\nRUN chown -R app log storage\n",
        "Gemfile": "gem 'rails'\ngem 'sidekiq'\n# gem 'good_job'\n",
        "config/routes.rb": 'get "alive" => "rails/health#show"\n',
        "config/database.yml": "test:\n  adapter: postgresql\nproduction:\n  adapter: sqlite3\n",
        "config/storage.yml": "local: {service: Disk}",
        "tools/report/app.py": FLASK,
    }
    result = initialised(tmp_path, files)
    app = result.app
    assert (app["writable"], app["uploads"], app["health"]) == (["log", "tmp"], {"path": "storage"}, "/alive")
    assert app["migrate"] == "./bin/rails db:migrate"
    assert result.risks["a worker for sidekiq"] == "failure"
    assert app["env"] == {"RAILS_ENV": "production", "SECRET_KEY_BASE": "${SECRET_KEY}"}
    assert result.risks["sqlite3"] == "data loss"


@pytest.mark.parametrize(
    ("files", "migrate", "secrets"),
    [
        ({"composer.json": '"laravel/framework"'}, "php artisan migrate --force", ["APP_KEY"]),
        ({"mix.exs": "{:phoenix, 1}", "rel/overlays/bin/migrate": "x"}, "/app/bin/migrate", ["SECRET_KEY_BASE"]),
    ],
    ids=["Laravel", "Phoenix"],
)
def test_other_frameworks(tmp_path: Path, files: dict[str, str], migrate: str, secrets: list[str] | None) -> None:
    app = initialised(tmp_path, NODE | files).app
    assert (app["migrate"], app.get("secrets")) == (migrate, secrets)


def test_the_image_knows_its_command_better_than_a_procfile(tmp_path: Path) -> None:
    result = initialised(tmp_path, NODE | {"Procfile": "web: bin/of-buildpack"})
    assert ("command" in result.app, result.risks) == (False, {})


def test_a_dockerfile_that_builds_packages_is_not_the_app(tmp_path: Path) -> None:
    files = {"deb/Dockerfile": "FROM debian", "ops/image/Dockerfile": "FROM debian\nEXPOSE 80"}
    assert initialised(tmp_path, files).app["dockerfile"] == "ops/image/Dockerfile"


@pytest.mark.parametrize(
    ("files", "name"),
    [
        (compose({"profiles": ["web"]}, mail={"build": ".", "command": "a", "profiles": ["mail"]}), "mail"),
        (NODE | {"compose.yaml": "services: {web: {image: upstream/wiki}}"}, "image"),
    ],
    ids=["profiles for all", "an image beside a Dockerfile"],
)
def test_what_depends_on_how_the_project_is_started_is_open(tmp_path: Path, files: dict[str, str], name: str) -> None:
    result = initialised(tmp_path, files)
    assert (result.risks[name], "processes" in result.app) == ("failure", False)


@pytest.mark.parametrize(
    ("name", "text", "cause"),
    [
        ("fly.toml", 'app = "a"\nport\u00a0= 1', "TOML: line 2 has a no-break space"),
        ("config/deploy.yml", "service: a\nimage:\u00a0b\nproxy: c", "YAML: line 2 has a no-break space"),
        ("app.json", '{\n"env": {},\n}', "JSON in line "),
    ],
)
def test_a_fault_in_a_file_is_refused_with_its_line(tmp_path: Path, name: str, text: str, cause: str) -> None:
    with pytest.raises(UserError, match=f"{name}: cannot be read as {cause}"):
        initialised(tmp_path, NODE | {name: text})
    assert not (tmp_path / "colonnade.toml").exists()


@pytest.mark.parametrize(
    ("files", "where"),
    [
        ({"Procfile": "web: serve\n\nworker"}, "Procfile:3"),
        ({"Dockerfile": "FROM python\nRUN cat <<EOF\nCMD serve", "app.py": FLASK}, "Dockerfile:2"),
        (compose({"env_file": "a.env"}) | {"a.env": 'A=1\n\nB="open\nC=3\n'}, "a.env:3"),
    ],
)
def test_a_line_that_cannot_be_parsed_is_refused(tmp_path: Path, files: dict[str, str], where: str) -> None:
    with pytest.raises(UserError, match=where):
        initialised(tmp_path, NODE | files)
