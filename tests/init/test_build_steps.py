"""Heroku's own files, gunicorn's timeout, and the static files of a Python app."""

import json

import pytest

from tests.init.projects import django, flask, initialised

COLLECT = "python manage.py collectstatic --noinput"
CELERY = {"wiki/celery.py": "from celery import Celery\napp = Celery()\n"}


def test_an_aptfile_gives_the_packages(tmp_path):
    repository, file = ":repo:deb https://apt.example.net stable main", "https://example.net/tool_1.0_amd64.deb"
    aptfile = f"# for uploads\nlibmagic1\r\n\ngit jq  # tools\nffmpeg=7:6.1\n{repository}\n{file}\ngit\n"
    result = initialised(tmp_path, flask("flask") | {"Aptfile": aptfile})
    assert result.app["packages"] == ["libmagic1", "git", "jq", "ffmpeg"]
    assert result.risks == {repository: "failure", file: "failure"}
    assert "Aptfile pins ffmpeg=7:6.1, and the site installs Debian's version" in result.notes


@pytest.mark.parametrize("name", ["bin/pre_compile", "bin/post_compile"])
def test_a_hook_of_the_buildpack_blocks_the_spec(tmp_path, name):
    result = initialised(tmp_path, django() | {name: "python manage.py compilemessages"})
    assert (result.app["collect"], result.risks[name]) == (COLLECT, "mismatch")


def test_slugignore_is_named(tmp_path):
    assert ".slugignore has no effect" in initialised(tmp_path, django() | {".slugignore": "*.psd"}).notes[0]


@pytest.mark.parametrize(
    ("files", "timeout"),
    [
        ({"Procfile": "web: gunicorn app:app --timeout 120"}, 120),
        ({"Procfile": "web: gunicorn -t 20 app:app"}, 20),
        ({"Procfile": "web: gunicorn app:app --timeout=0"}, 3600),
        ({"Procfile": "web: gunicorn app:app --graceful-timeout 90"}, None),
        ({"Procfile": "web: gunicorn app:app -k gthread --timeout 10"}, None),
        ({"Procfile": "web: bin/web", "bin/web": "#!/bin/sh\nexec gunicorn \\\n --timeout ${LIMIT:-90} app:app"}, 90),
        ({"Dockerfile": 'FROM python\nCMD ["gunicorn", "--timeout", "300", "app:app"]'}, 300),
        ({"Dockerfile": "FROM python\nCOPY in .\nCMD ./serve.sh", "in/serve.sh": "gunicorn a --timeout 100"}, 100),
        ({"Procfile": "web: gunicorn -c conf/web.py app:app", "conf/web.py": "timeout = 45\n"}, 45),
        ({"Procfile": "web: gunicorn app:app -t 100", "gunicorn.conf.py": "timeout = 45\n"}, 100),
    ],
)
def test_the_timeout_is_gunicorns(tmp_path, files, timeout):
    assert initialised(tmp_path, flask("flask") | files).app.get("timeout") == timeout


def test_a_variable_in_front_of_a_command_stays(tmp_path):
    procfile = "worker: MODE=cold celery -A wiki worker\nbeat: MODE=cold celery -A wiki beat\n"
    app = initialised(tmp_path, django() | CELERY | {"Procfile": procfile}).app
    beat = "env MODE=cold celery -A wiki beat --schedule ${COLONNADE_STATE:-/tmp}/celerybeat"
    assert app["processes"] == {"worker": "env MODE=cold celery -A wiki worker", "beat": beat}


def test_services_that_are_built_from_folders_of_the_project(tmp_path):
    def built(name):
        return {"build": {"context": ".", "dockerfile": f"./compose/{name}/Dockerfile"}}

    web = built("django") | {"command": "/start"}
    services = {
        "django": web,
        "tasks": web | {"command": "/start-tasks"},
        "db": built("postgres"),
        "in": built("nginx"),
    }
    files = {
        "compose.yaml": json.dumps({"services": services}),
        "compose/django/Dockerfile": "FROM python\nCOPY --chown=a:a ./compose/django/tasks/start /start-tasks\n",
        "compose/django/tasks/start": "#!/bin/bash\nset -o errexit\nexec celery -A wiki worker -Q mail\n",
    }
    result = initialised(tmp_path, django("INSTALLED_APPS = []") | CELERY | files)
    assert result.app["processes"] == {"tasks": "/start-tasks"}
    assert (result.risks, result.app.get("secrets")) == ({}, None)
