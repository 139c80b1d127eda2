"""A scheduler runs once and without end, and a process keeps its number and its signal, whichever file declares it."""

import json

import pytest

from colonnade.spec import load
from tests.init.projects import FLASK, NODE, compose, django, flask, initialised

KEPT = "--schedule ${COLONNADE_STATE:-/tmp}/celerybeat"
BEAT = "celery -A wiki beat"


def single_commands(folder):
    (app,) = load(folder / "colonnade.toml").site.apps
    return [process.command for process in app.processes if process.once]


@pytest.mark.parametrize(
    ("files", "command"),
    [
        ({"Procfile": f"ticks: {BEAT} -s /tmp/old"}, f"{BEAT} {KEPT}"),
        ({"Procfile": "beat: bin/ticks", "bin/ticks": ""}, "bin/ticks"),
        ({"Procfile": "clock: python clock.py"}, "python clock.py"),
        ({"Procfile": "worker: celery -A wiki worker -EB -Q mail"}, f"celery -A wiki worker {KEPT} -EB -Q mail"),
        ({"Procfile": "ticks: celery -A worker beat"}, f"celery -A worker beat {KEPT}"),
        ({"fly.toml": f"[processes]\nticks = '{BEAT}'"}, f"{BEAT} {KEPT}"),
        (compose(ticks={"build": ".", "command": BEAT}), f"{BEAT} {KEPT}"),
    ],
)
def test_a_scheduler_runs_once_and_its_intervals_get_a_note(tmp_path, files, command):
    result = initialised(tmp_path, django() | files)
    assert single_commands(tmp_path) == [command]
    assert "intervals" in str(result.notes)


def test_only_one_consumer_of_huey_has_the_periodic_tasks(tmp_path):
    procfile = "queue: python manage.py run_huey --no-periodic\nperiodic: python manage.py run_huey"
    initialised(tmp_path, django() | {"Procfile": procfile})
    assert single_commands(tmp_path) == ["python manage.py run_huey"]


def test_a_command_for_cron_stays_a_job(tmp_path):
    app = initialised(tmp_path, NODE | {"Procfile": "cron: php artisan schedule:run"}).app
    assert app["jobs"] == {"cron": {"command": "php artisan schedule:run", "at": "minutely"}}


def test_processes_keep_the_numbers_of_the_formation(tmp_path):
    numbers = {"bot": 1, "huey": 0, "mail": 6, "sms": 2}
    files = {
        "Procfile": "".join(f"{name}: python manage.py run_{name}\n" for name in numbers),
        "app.json": json.dumps({"formation": {name: {"quantity": number} for name, number in numbers.items()}}),
    }
    result = initialised(tmp_path, django() | files)
    assert result.app["processes"] == {
        "bot": {"command": "python manage.py run_bot", "once": True},
        "mail": {"command": "python manage.py run_mail", "count": 2},
        "sms": {"command": "python manage.py run_sms", "count": 1},
    }
    assert "processes.sms has 3 copies, not 2" in str(result.notes)


def test_a_service_keeps_its_number_its_signal_and_its_time(tmp_path):
    stop = {"stop_signal": "SIGQUIT", "stop_grace_period": "1m30s"}
    mail = {"build": ".", "command": "mail", "deploy": {"replicas": 1}, **stop}
    app = initialised(tmp_path, compose(mail=mail, idle={"build": ".", "command": "idle", "scale": 0})).app
    assert app["processes"] == {"mail": {"command": "mail", "once": True, "stop_signal": "SIGQUIT", "drain": 90}}


def test_dokkus_cron_and_herokus_scheduler_are_questions(tmp_path):
    document = {"cron": [{"command": "python bill.py", "schedule": "0 3 * * *"}], "addons": ["scheduler:standard"]}
    result = initialised(tmp_path, flask("flask") | {"app.json": json.dumps(document)})
    assert result.risks == {"scheduler:standard": "failure", "cron_1": "failure"}


@pytest.mark.parametrize("call", ["create_engine(url%s)", "SQLAlchemy(app%s)"])
def test_sqlalchemy_gets_a_note_unless_it_pings(tmp_path, call):
    assert "pool_pre_ping" in initialised(tmp_path / "a", flask("flask", FLASK + call % "")).notes[0]
    assert initialised(tmp_path / "b", flask("flask", FLASK + call % ", pool_pre_ping=1")).notes == []
