"""`init` invents no value, and an app of Node.js gets a Dockerfile."""

import json
import tomllib

import pytest

from colonnade.cli.init import init
from tests.init.projects import compose, django, flask, initialised, write

SERVER = {"package.json": '{"scripts": {"start": "node server.js"}, "engines": {"node": "22.x"}}', "server.js": ""}


def lines_of(folder, name="Dockerfile"):
    return (folder / name).read_text().replace("\\\n", "").splitlines()


def line_for(result, name):
    (question,) = {entry["question"] for entry in result.account if entry["name"] == name and entry["question"]}
    return question.rpartition("]: ")[2]


def test_a_variable_without_a_value_is_not_set(tmp_path):
    result = initialised(tmp_path, flask("flask") | {"settings.py": 'import os\nos.environ["ADMIN_PATH"]'})
    assert ("env" in result.app, result.risks) == (False, {"ADMIN_PATH": "failure"})


def test_lines_to_paste_name_the_projects_own_variable_or_a_word_to_replace(tmp_path):
    environment = {"EXPORTS": "/srv/exports", "STORE": "sqlite:///a.db"}
    web = {"volumes": ["a:/srv/uploads", "b:/srv/exports", "c:/srv/keys", "d:/srv/db"], "environment": environment}
    result = initialised(tmp_path, compose(web, sql={"image": "elasticsearch"}))
    assert [line_for(result, name) for name in ("/srv/exports", "/srv/keys", "STORE", "/srv/db", "sql")] == [
        'EXPORTS = "/srv/uploads/exports"',
        'NAME = "/srv/uploads/keys"',
        'STORE = "${DATABASE_URL}"',
        'NAME = "${DATABASE_URL}"',
        'egress = ["465/tcp", "587/tcp", "PORT/tcp"]',
    ]


def test_no_place_below_public_uploads_is_suggested(tmp_path):
    files = {"fly.toml": 'mounts.destination = "/app/exports"'} | django(
        'MEDIA_ROOT = "images"\nMEDIA_URL = "/images/"'
    )
    assert line_for(initialised(tmp_path, files), "/app/exports") == 'NAME = "FOLDER"'


def test_a_node_app_gets_a_dockerfile(tmp_path):
    result = initialised(tmp_path, SERVER | {"package-lock.json": "{}", "Aptfile": "ffmpeg"})
    assert {"dockerfile", "asgi", "port", "packages"} & result.app.keys() == {"dockerfile"}
    lines = lines_of(tmp_path)
    assert {"FROM docker.io/library/node:22-slim", "RUN npm ci", 'CMD ["node", "server.js"]'} <= set(lines)
    assert lines[-5].endswith("--no-install-recommends ffmpeg")
    assert {"**/.env", "**/node_modules"} <= set(lines_of(tmp_path, ".dockerignore"))


def test_the_procfile_starts_a_node_app(tmp_path):
    package = json.dumps({"scripts": {"build": "tsc"}, "engines": {"node": ">=18"}})
    procfile = "web: node dist/web.js\nworker: node dist/worker.js\nrelease: npm run migrate\n"
    app = initialised(tmp_path, {"package.json": package, "yarn.lock": "", "Procfile": procfile}).app
    assert (app["command"], app["migrate"]) == ("node dist/web.js", "npm run migrate")
    assert app["processes"] == {"worker": "node dist/worker.js"}
    assert {"FROM docker.io/library/node:24 AS build", "RUN yarn run build"} <= set(lines_of(tmp_path))


@pytest.mark.parametrize(
    "files", [{"Gemfile": "", "Procfile": "web: puma"}, {"package.json": "{}"}, SERVER | {"Gemfile": ""}]
)
def test_another_language_gets_no_entry_point_of_python(tmp_path, capsys, files):
    init(path := write(tmp_path, files))
    app = tomllib.loads(path.read_text())["apps"]["web"]
    assert (app["dockerfile"], app.get("asgi")) == ("Dockerfile", None)
    assert "needs a Dockerfile" in capsys.readouterr().err
