"""`init` takes all of one deployment and nothing of the others, and copies no value that is wrong on the site."""

import json

import pytest

from colonnade.errors import UserError
from colonnade.init.translate.foreign_values import foreign_host
from colonnade.spec.user_text import LARGEST
from tests.init.projects import NODE, compose, flask, initialised

APP = flask("flask\ngunicorn")
IMAGE = "FROM python:3.13\n"
TWO_HOSTS = {
    **APP,
    **compose(
        {"command": "gunicorn app:app --threads 3", "environment": {"IN_COMPOSE": "1"}},
        deliver={"build": ".", "command": "python deliver.py"},
    ),
    "Dockerfile": "FROM python:3.12\nENV IN_IMAGE=1\n",
    "Procfile": "web: gunicorn app:app --threads 5\nworker: python work.py\n",
    "app.json": '{"env": {"HOSTED": {"value": "1"}}}',
    "Aptfile": "build-essential\n",
    "runtime.txt": "python-3.11.9",
}
KEYS = ("python", "concurrency", "env", "processes", "packages", "dockerfile")


def chosen_keys(result):
    return {key: value for key, value in result.app.items() if key in KEYS}


def test_compose_for_production_counts_before_the_procfile(tmp_path, capsys):
    result = initialised(tmp_path, TWO_HOSTS)
    assert chosen_keys(result) == {
        "dockerfile": "Dockerfile",
        "env": {"IN_COMPOSE": "1"},
        "processes": {"deliver": "python deliver.py"},
    }
    assert result.reason("Procfile") == "it is not of the deployment with compose.yaml"
    printed = capsys.readouterr().err
    assert "read compose.yaml, Dockerfile: " in printed and "not read: Procfile; to choose another" in printed


def test_the_user_chooses_the_procfile(tmp_path):
    assert chosen_keys(initialised(tmp_path, TWO_HOSTS, "./Procfile")) == {
        "python": "3.11",
        "concurrency": 5,
        "env": {"HOSTED": "1"},
        "processes": {"worker": "python work.py"},
        "packages": ["build-essential"],
    }


def test_a_file_that_is_no_deployment_is_refused(tmp_path):
    with pytest.raises(UserError, match=r"name one of these: compose\.yaml, Procfile, requirements\.txt"):
        initialised(tmp_path, TWO_HOSTS, "app.py")
    assert not (tmp_path / "colonnade.toml").exists()


@pytest.mark.parametrize(("web", "worker"), [({}, "mail"), ({"volumes": [".:/app"]}, "worker")])
def test_an_image_runs_as_compose_says_unless_that_is_for_development(tmp_path, web, worker):
    files = compose(web, mail={"build": ".", "command": "node mail.js"})
    procfile = "web: node index.js\nworker: node work.js"
    assert list(initialised(tmp_path, files | {"Procfile": procfile}).app["processes"]) == [worker]


def test_compose_overrides_the_dockerfile(tmp_path):
    files = APP | compose({"environment": {"MODE": "live"}}) | {"Dockerfile": f"{IMAGE}ENV MODE=demo\nCMD serve"}
    assert initialised(tmp_path, files).app["env"] == {"MODE": "live"}


def test_a_timeout_two_scripts_behind_the_command_is_found(tmp_path):
    scripts = {"bin/start.sh": "exec /app/bin/serve.sh", "bin/serve.sh": "gunicorn app:app --timeout 100"}
    assert initialised(tmp_path, APP | scripts | {"Dockerfile": f"{IMAGE}CMD /app/bin/start.sh"}).app["timeout"] == 100


@pytest.mark.parametrize(
    ("name", "value", "host"),
    [
        ("PUBLIC_NAME", "shop.herokuapp.invalid", "shop.herokuapp.invalid"),
        ("SHIPPING", "https://ship.post.test/v1", "ship.post.test"),
        ("ORIGINS", '["*.post.test", "b.post.test"]', ".post.test"),
        ("STATS", "198.51.100.7:8125", "198.51.100.7"),
        ("FLASK_APP", "shop.app", None),
        ("MAILER", "django.core.mail.backends.smtp.EmailBackend", None),
        ("LOGO", "logo.png", None),
        ("BIND", "0.0.0.0:80", None),
        ("PROXIES", "10.0.0.0/8", None),
        ("RATE", "0.25", None),
        ("ZONE", "Europe/Berlin", None),
        ("TITLE", "Welcome. Sit down.", None),
    ],
)
def test_the_host_of_a_value(name, value, host):
    assert foreign_host(name, value) == host


def test_another_host_blocks_the_spec_and_is_not_set(tmp_path):
    files = {"Procfile": "web: gunicorn app:app", "app.json": '{"env": {"PUBLIC_NAME": {"value": "old.post.test"}}}'}
    result = initialised(tmp_path, APP | files)
    assert (result.app.get("env"), result.risks) == (None, {"PUBLIC_NAME": "exposure"})
    assert "# UNANSWERED: PUBLIC_NAME (app.json) sends links or data to old.post.test." in result.text


@pytest.mark.parametrize(
    "prefix", ["REMAP_SIGTERM=SIGQUIT", "env REMAP_SIGTERM=SIGQUIT", "export REMAP_SIGTERM=SIGQUIT;"]
)
def test_herokus_way_to_stop_celery_is_left_out(tmp_path, prefix):
    files = {
        "Procfile": f"web: gunicorn app:app\nworker: {prefix} celery -A tasks worker",
        "app.json": '{"env": {"REMAP_SIGTERM": "SIGQUIT"}}',
    }
    result = initialised(tmp_path, APP | files)
    assert (result.app["processes"], result.app.get("env")) == ({"worker": "celery -A tasks worker"}, None)


def test_no_command_needs_uv_or_poetry(tmp_path):
    procfile = "web: uv run gunicorn app:app\nworker: uv run python work.py\nrelease: poetry run flask db upgrade"
    app = initialised(tmp_path, APP | {"Procfile": procfile}).app
    assert (app["processes"], app["migrate"]) == ({"worker": "python work.py"}, "flask db upgrade")


def test_a_package_json_is_built_or_named(tmp_path):
    files = APP | {"Procfile": "web: gunicorn app:app"}
    built = initialised(tmp_path / "a", files | {"package.json": '{"scripts": {"heroku-postbuild": "sass"}}'})
    assert built.app["build"] == "npm install && npm run heroku-postbuild"
    unused = initialised(tmp_path / "b", files | {"package.json": '{"dependencies": {"htmx.org": "2"}}'})
    assert any(note.startswith("package.json is not used") for note in unused.notes)


def test_a_value_that_heroku_generates_is_a_secret(tmp_path):
    app_json = json.dumps({"env": {"COOKIES": {"generator": "secret"}}})
    assert initialised(tmp_path, NODE | {"app.json": app_json}).app["secrets"] == ["COOKIES"]


def test_a_large_module_stops_nothing(tmp_path):
    assert initialised(tmp_path, APP | {"data.py": "#" * (LARGEST + 1)}).app["wsgi"] == "app:app"


def test_a_host_in_an_argument_of_the_build_is_a_question(tmp_path):
    result = initialised(tmp_path, compose({"build": {"args": {"API": "https://old.post.test", "LEVEL": "1"}}}))
    assert (result.app["build_args"], result.risks) == ({"LEVEL": "1"}, {"ARG API": "exposure"})


def test_a_chosen_file_that_no_reader_takes_is_listed(tmp_path):
    files = {"package.json": "{}", "Procfile": "web: node index.js", "runtime.txt": "python-3.12"}
    assert initialised(tmp_path, files).state("runtime.txt") == "left out"


def test_a_proxy_that_compose_builds_is_replaced_by_the_site(tmp_path):
    assert initialised(tmp_path, compose(front={"build": "./nginx"})).state("front") == "left out"
