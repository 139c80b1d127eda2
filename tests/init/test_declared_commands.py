"""What a project declares becomes keys, stays a command, or blocks the spec. It is never replaced by a guess."""

import pytest

from colonnade.cli.init import init
from colonnade.spec import load
from tests.init.projects import FLASK, NODE, django, flask, initialised, write
from tests.init.test_account import answer

SHOP = flask("flask\ngunicorn") | {"live.py": "from app import app as guarded"}


@pytest.mark.parametrize(
    ("line", "keys"),
    [
        ("gunicorn --preload live:guarded -w4 --log-file - --threads=3", {"wsgi": "live:guarded", "concurrency": 3}),
        ("gunicorn live:guarded -k uvicorn_worker.UvicornWorker -b :$PORT", {"asgi": "live:guarded"}),
        ("poetry run python -m uvicorn --factory live:make --port $PORT", {"asgi": "live:make()"}),
    ],
)
def test_a_line_that_is_understood_becomes_keys(tmp_path, line, keys):
    result = initialised(tmp_path, SHOP | {"Procfile": f"web: {line}"})
    assert (result.app, result.risks) == ({"path": ".", **keys}, {})


@pytest.mark.parametrize(
    "line",
    [
        "gunicorn -k eventlet -b :$PORT app:app",
        "gunicorn app:app --threads $N",
        "gunicorn app:app --max-requests 9",
        "gunicorn --chdir site app:app",
        "gunicorn \"app:create('live', size=2)\"",
        "ddtrace-run gunicorn app:app",
        "env ROLE=web gunicorn app:app",
        "python mail.py & gunicorn app:app",
        "flask warm; gunicorn app:app",
        "C=${CLASS:-gevent}; gunicorn -k $C app:app",
    ],
)
def test_any_other_line_stays_whole(tmp_path, line):
    result = initialised(tmp_path, SHOP | {"Procfile": f"web: {line}"})
    assert (result.app, result.risks) == ({"path": ".", "command": line, "env": {"FORWARDED_ALLOW_IPS": "*"}}, {})


@pytest.mark.parametrize(
    ("files", "name"),
    [
        ({"Procfile": "web: bin/start-nginx gunicorn live:guarded"}, "web"),
        ({"Procfile": "web: flask --app live run"}, "web"),
        ({"Procfile": "web: PYTHONPATH=src gunicorn app:app"}, "web"),
        ({"Procfile": "web: gunicorn app:app", ".profile": "export MODE=live"}, ".profile"),
        ({"Procfile": "release: uv run -m manage migrate"}, "release"),
        ({"Procfile": "worker: bash work.sh", "work.sh": "exec poetry run celery worker"}, "worker"),
        ({"Procfile": "worker: /srv/shop/venv/bin/rq worker mail"}, "worker"),
        ({"Procfile": "web: uwsgi --module live:guarded"}, "web"),
        ({"app.py": f"{FLASK}LIVE = 'DYNO' in os.environ"}, "DYNO"),
    ],
)
def test_what_the_site_cannot_run_blocks_the_spec(tmp_path, files, name):
    result = initialised(tmp_path, SHOP | files)
    assert (result.risks[name], result.text.count("# UNANSWERED:")) == ("mismatch", 1)


def test_a_migration_before_the_server_stays_and_is_asked(tmp_path):
    result = initialised(tmp_path, SHOP | {"Procfile": "web: alembic upgrade head && gunicorn app:app"})
    assert result.app["command"] == "alembic upgrade head && gunicorn app:app"
    assert result.risks == {"migration of web": "failure"}


@pytest.mark.parametrize(
    ("script", "migrate", "risks"),
    [
        ("python manage.py migrate\npython manage.py createcachetable", "./release.sh", {}),
        ("python manage.py flush", "python manage.py migrate --noinput", {"release": "destructive"}),
    ],
)
def test_the_script_of_release_runs(tmp_path, script, migrate, risks):
    result = initialised(tmp_path, django() | {"Procfile": "release: ./release.sh", "release.sh": script})
    assert (result.app["migrate"], result.risks) == (migrate, risks)


def test_a_yes_replaces_the_frameworks_migration(tmp_path, monkeypatch):
    answer(monkeypatch, yes=True)
    init(path := write(tmp_path, django() | {"Procfile": "release: python manage.py loaddata roles"}))
    assert load(path).site.apps[0].migrate == "python manage.py loaddata roles"


def test_commands_start_in_the_projects_folder_as_on_the_platform(tmp_path):
    procfile = "web: gunicorn --chdir back wiki.wsgi\ntasks: python back/manage.py qcluster"
    app = initialised(tmp_path, django(folder="back/") | {"Procfile": procfile}).app
    assert (app["path"], app["processes"]) == (".", {"tasks": "python back/manage.py qcluster"})
    assert app["migrate"] == "python back/manage.py migrate --noinput"
    assert (tmp_path / "colonnade_settings.py").is_file()


def test_commands_that_name_the_settings_get_the_sites_part_too(tmp_path):
    files = {
        "wiki/hosted.py": "from wiki.settings import *",
        "app.json": '{"env": {"DJANGO_SETTINGS_MODULE": "wiki.hosted"}}',
    }
    files["Procfile"] = "release: python manage.py migrate --settings=wiki.hosted"
    assert initialised(tmp_path, django() | files).app["migrate"].endswith("--settings=colonnade_settings")
    assert "from wiki.hosted import *" in (tmp_path / "colonnade_settings.py").read_text()


def test_a_worker_with_settings_of_its_own_is_asked(tmp_path):
    files = {"tasks/celery.py": "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'tasks.settings')\napp = Celery()"}
    files["tasks/settings.py"] = "from wiki.settings import *\nCELERY_TASK_ACKS_LATE = True"
    result = initialised(tmp_path, django() | files)
    assert result.risks == {"tasks.settings": "mismatch"}


def test_an_aptfile_gets_its_locales(tmp_path):
    assert initialised(tmp_path, SHOP | {"Aptfile": "locales\nlanguage-pack-de"}).app["packages"] == ["locales-all"]


def test_a_line_stays_whole_beside_a_configuration_of_gunicorn(tmp_path):
    files = SHOP | {"Procfile": "web: gunicorn app:app", "gunicorn.conf.py": "max_requests = 9"}
    assert initialised(tmp_path, files).app["command"] == "gunicorn app:app"


def test_defaults_for_a_developers_computer_are_asked(tmp_path):
    source = f"{FLASK}os.getenv('FRONTEND_HOST', 'http://localhost:5173'), os.getenv('ENVIRONMENT', 'development')"
    text = initialised(tmp_path, flask("flask", source)).text
    assert 'FRONTEND_HOST = "https://${DOMAIN}"' in text and 'ENVIRONMENT = "production"' in text


def test_requests_are_limited_but_long_polls_are_not(tmp_path):
    files = {"Procfile": "web: daphne wiki.asgi:application", "wiki/asgi.py": "", "requirements.txt": "python-socketio"}
    app = initialised(tmp_path, django() | files).app
    assert (app["concurrency"], app["long_requests"]) == (10, ["/socket.io/"])


DATABASES = """
default: &default
  adapter: postgresql
  pool: <%= ENV.fetch("THREADS") { 5 } %>
production:
  primary: *default
  primary_replica: { <<: *default, replica: true }
  cache: *default
  queue: *default
  warehouse: *default
"""


def test_the_further_databases_of_rails_become_schemas(tmp_path):
    files = NODE | {"Gemfile": "gem 'rails'", "config/database.yml": DATABASES}
    result = initialised(tmp_path / "ruby", files)
    assert (result.app["database"]["schemas"], result.risks) == (["cache", "queue"], {"warehouse": "failure"})
    assert result.app["database"]["connections"] == 120
    assert result.app["env"]["QUEUE_DATABASE_URL"] == "${DATABASE_URL}?schema_search_path=queue"
    assert result.app["env"]["PRIMARY_REPLICA_DATABASE_URL"] == "${DATABASE_REPLICA_URL}"
    assert "queue" in initialised(tmp_path / "sql", files | {"db/structure.sql": "SET a = 1;"}).risks


@pytest.mark.parametrize(
    ("env", "processes"), [("{}", {"solid_queue": "./bin/jobs"}), ("{SOLID_QUEUE_IN_PUMA: 1}", None)]
)
def test_solid_queue_runs_as_a_process_unless_the_workers_run_it(tmp_path, env, processes):
    files = {"Gemfile": "gem 'rails'\ngem 'solid_queue'", "config/deploy.yml": f"env: {{clear: {env}}}"}
    assert initialised(tmp_path, NODE | files).app.get("processes") == processes


@pytest.mark.parametrize(
    ("line", "risks"),
    [
        ("flask db upgrade & flask warm", {"release": "mismatch"}),
        ("flask db upgrade & flask warm; wait $!", {}),
        ("flask db upgrade 2>&1 && flask warm 'a & b'", {}),
    ],
)
def test_a_release_step_that_nothing_waits_for_blocks_the_spec(tmp_path, line, risks):
    assert initialised(tmp_path, SHOP | {"Procfile": f"web: gunicorn app:app\nrelease: {line}"}).risks == risks


def test_the_step_for_a_new_heroku_app_is_named(tmp_path):
    result = initialised(tmp_path, SHOP | {"app.json": '{"scripts": {"postdeploy": "flask fill"}}'})
    assert "migrate" not in result.app
    assert any("`flask fill`" in note and "first deploy" in note for note in result.notes)
