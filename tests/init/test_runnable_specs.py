"""`init` invents no value, and an app that needs an image gets a Dockerfile."""

import json
import re
import subprocess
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
    result = initialised(tmp_path, SERVER | {"package-lock.json": "{}", "Aptfile": "ffmpeg", ".slugignore": "*.psd"})
    assert {"dockerfile", "asgi", "port", "packages"} & result.app.keys() == {"dockerfile"}
    lines = lines_of(tmp_path)
    assert {"FROM docker.io/library/node:22-slim", "RUN npm ci", 'CMD ["node", "server.js"]'} <= set(lines)
    assert lines[-5].endswith("--no-install-recommends ffmpeg")
    assert {"**/.env", "**/node_modules", "**/*.psd"} <= set(lines_of(tmp_path, ".dockerignore"))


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


def test_a_package_that_needs_a_compiler_gets_a_dockerfile(tmp_path):
    settings = 'INSTALLED_APPS = []\nos.environ["ADMIN_PATH"], os.environ["MAIL_TOKEN"]\n'
    files = {"requirements.txt": "django\npython_ldap==3.4.4\n", ".python-version": "3.12", "Aptfile": "git"}
    result = initialised(tmp_path, django(settings, folder="src/") | files)
    assert not {"wsgi", "python", "packages", "collect"} & result.app.keys()
    assert (result.app["path"], result.app["dockerfile"], result.app["static"]) == (".", "Dockerfile", "staticfiles")
    assert result.app["command"].startswith("gunicorn wiki.wsgi:application --bind 0.0.0.0:$PORT")
    assert result.risks == {"ADMIN_PATH": "failure"}
    lines = lines_of(tmp_path)
    assert lines[1] == "FROM docker.io/library/python:3.12-slim"
    assert {"build-essential", "libldap-dev", "git"} <= set(lines[2].split())
    assert {"RUN cd /app && pip install -r requirements.txt", "WORKDIR /app/src"} <= set(lines)
    # The settings can be imported with the variables of the step that collects.
    step = re.sub(r"manage\.py .*", "-c 'import colonnade_settings'", lines[-1].removeprefix("RUN "))
    subprocess.run(["sh", "-c", step.replace("python", "python3")], cwd=tmp_path / "src", env={}, check=True)


@pytest.mark.parametrize(
    "requirements", ["psycopg2\nuwsgi\nmariadb-tools\n# mysqlclient", "--find-links w\nmysqlclient"]
)
def test_a_package_with_a_wheel_or_a_substitute_needs_no_image(tmp_path, requirements):
    assert initialised(tmp_path, flask(requirements)).app["wsgi"] == "app:app"


def test_a_dockerfile_for_development_is_not_overwritten(tmp_path):
    files = flask("mysqlclient") | {"Dockerfile": "FROM python\nCMD flask run --reload"}
    assert initialised(tmp_path, files).app["dockerfile"] == "colonnade.Dockerfile"


def test_a_project_that_excludes_all_supported_pythons_gets_an_image(tmp_path):
    project = '[project]\nname = "shop"\nrequires-python = ">=3.7,<3.10"\ndependencies = ["flask"]\n'
    assert "python" not in initialised(tmp_path, flask("flask") | {"pyproject.toml": project}).app
    assert lines_of(tmp_path)[1] == "FROM docker.io/library/python:3.9-slim"
