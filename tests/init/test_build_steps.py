"""Heroku's own files, gunicorn's timeout, and the static files of a Python app."""

import json

import pytest

from colonnade.build import ignore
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


def test_post_compile_runs_after_collectstatic(tmp_path):
    script = "#!/usr/bin/env bash\n# no npm here\npython manage.py compilemessages\n"
    files = {"bin/post_compile": script, "Dockerfile": "FROM python\nRUN python manage.py compilemessages\n"}
    app = initialised(tmp_path, django() | files).app
    assert (app["collect"], app["packages"]) == (f"{COLLECT} && bash bin/post_compile", ["gettext"])


def test_post_compile_needs_no_static_files(tmp_path):
    app = initialised(tmp_path, flask("flask") | {"bin/post_compile": "flask assets build\n"}).app
    assert (app["collect"], app.get("static")) == ("bash bin/post_compile", None)


@pytest.mark.parametrize(
    ("name", "script"),
    [("bin/post_compile", "python manage.py migrate"), ("bin/post_compile", "npm ci"), ("bin/pre_compile", "true")],
)
def test_a_hook_that_collect_cannot_run_is_a_question(tmp_path, name, script):
    result = initialised(tmp_path, django() | {name: script})
    assert (result.app["collect"], result.risks[name]) == (COLLECT, "failure")


@pytest.mark.parametrize("folder", ["", "src/"])
def test_what_slugignore_names_is_not_shipped(tmp_path, folder):
    slugignore = f"# large\n*.psd\n/{folder}fixtures\n/other/notes\n!keep.psd\n"
    initialised(tmp_path, django(folder=folder) | {".slugignore": slugignore})
    rules = ignore.rules(tmp_path / folder)
    paths = ("art/logo.psd", "keep.psd", "fixtures", "wiki/fixtures", "notes")
    assert [path for path in paths if ignore.ignored(rules, path, False)] == ["art/logo.psd", "keep.psd", "fixtures"]


def test_an_ignore_file_of_the_project_is_not_overwritten(tmp_path):
    result = initialised(tmp_path, django() | {".slugignore": "*.psd\ndocs\n", ".colonnadeignore": "docs\n"})
    assert (tmp_path / ".colonnadeignore").read_text() == "docs\n"
    assert "add these lines of .slugignore to .colonnadeignore: *.psd" in result.notes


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


@pytest.mark.parametrize(
    ("files", "is_kept"),
    [
        ({"assets/staticfiles.json": "{}"}, True),
        ({"assets/a.css": "", "app.json": '{"env": {"DISABLE_COLLECTSTATIC": "1"}}'}, True),
        ({"assets/staticfiles.json": "{}", ".gitignore": "/assets/\n"}, False),
        ({"assets/staticfiles.json": "{}", "assets/.gitignore": "*\n"}, False),
        ({"assets/a.css": ""}, False),
        ({"app.json": '{"env": {"DISABLE_COLLECTSTATIC": "1"}}'}, False),
    ],
)
def test_collected_files_in_version_control_are_served_as_they_are(tmp_path, files, is_kept):
    app = initialised(tmp_path, django('STATIC_ROOT = os.path.join(TOP, "assets")') | files).app
    assert (app["static"], app.get("collect")) == (("assets", None) if is_kept else ("staticfiles", COLLECT))
    assert f'_folder("STATIC_ROOT", "{app["static"]}")' in (tmp_path / "colonnade_settings.py").read_text()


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
