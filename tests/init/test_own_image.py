"""A production Dockerfile runs as it is, also for Python. `--from` runs the source without it."""

import pytest

from tests.init.projects import FLASK, compose, django, flask, initialised
from tests.init.test_django import OF_DJANGO

DOCKERFILE = """FROM python:3.13
ENV SHOP_CONFIG=production REQUIRE_LOGIN=1
RUN cat << EOF >/check.py
from app import app
EOF
EXPOSE 5000
ENTRYPOINT ["/enter.sh"]
CMD ["gunicorn", "-b", ":5000", "app:app"]
"""
SHOP = flask("flask\ngunicorn", f"{FLASK}os.environ['SHOP_CONFIG']") | {"enter.sh": 'flask roles\nexec "$@"'}
PROCFILE = {"Procfile": "web: gunicorn app:app\nworker: python work.py"}


def test_the_image_keeps_its_command_its_variables_and_its_scripts(tmp_path):
    result = initialised(tmp_path, SHOP | {"Dockerfile": DOCKERFILE})
    assert (result.app, result.risks) == ({"path": ".", "dockerfile": "Dockerfile", "port": 5000}, {})
    assert "to run the app without its image: init --from requirements.txt" in result.notes


def test_a_procfile_adds_its_processes_to_the_image(tmp_path):
    app = initialised(tmp_path, SHOP | PROCFILE | {"Dockerfile": DOCKERFILE}).app
    assert (app["dockerfile"], app["processes"], "command" in app) == (
        "Dockerfile",
        {"worker": "python work.py"},
        False,
    )


@pytest.mark.parametrize("deployment", ["Procfile", "requirements.txt"])
def test_from_runs_the_source_and_asks_for_what_the_image_has_set(tmp_path, deployment):
    result = initialised(tmp_path, SHOP | PROCFILE | {"Dockerfile": DOCKERFILE}, deployment)
    assert (result.app["wsgi"], result.risks) == ("app:app", {"SHOP_CONFIG": "failure"})
    assert ("processes" in result.app) == (deployment == "Procfile")


@pytest.mark.parametrize("start", ["", "CMD python manage.py runserver", "CMD uvicorn a:b --reload", 'CMD ["bash"]'])
def test_an_image_for_development_is_not_used(tmp_path, start):
    files = django() | compose({"environment": {"OF_DEVELOPERS": "1"}}) | {"Dockerfile": f"FROM python\n{start}"}
    result = initialised(tmp_path, files)
    assert (result.app["wsgi"], result.app["env"]) == ("wiki.wsgi:application", OF_DJANGO)
    assert result.state("compose.yaml") == result.state("Dockerfile") == "left out"


def test_django_in_its_image_keeps_its_settings(tmp_path):
    web = {"command": "gunicorn wiki.wsgi", "environment": {"SQL_HOST": "db", "SQL_PASSWORD": "old"}}
    files = compose(web, db={"image": "postgres"}, mail={"build": ".", "command": "/start-worker"})
    app = initialised(tmp_path, django("MEDIA_ROOT = TOP / 'media'") | files | {"Dockerfile": "FROM python"}).app
    assert app == {
        "path": ".",
        "dockerfile": "Dockerfile",
        "command": "gunicorn wiki.wsgi",
        "migrate": "python manage.py migrate --noinput",
        "uploads": {"path": "media"},
        "env": {"SQL_HOST": "${DATABASE_HOST}", "SQL_PASSWORD": "${DATABASE_PASSWORD}"},
        "processes": {"mail": "/start-worker"},
    }
    assert not (tmp_path / "colonnade_settings.py").exists()
