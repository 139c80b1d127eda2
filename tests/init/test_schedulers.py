"""A scheduler runs once and without end, and a process keeps its number and its signal, whichever file declares it."""

import json

import pytest

from colonnade.init.cron import calendar_of
from colonnade.init.older_settings import settings_findings
from colonnade.spec import load
from colonnade.spec.checks.schedules import check_schedule
from tests.init.projects import FLASK, NODE, compose, django, flask, initialised

KEPT = "--schedule ${COLONNADE_STATE:-/tmp}/celerybeat"
CELERY = django("CELERY_BEAT_SCHEDULE = {'bills': {'schedule': 86400}}") | {
    "wiki/celery.py": "from celery import Celery\napp = Celery()"
}
HUEY = django("INSTALLED_APPS = ['huey.contrib.djhuey']")
BEAT = "celery -A wiki beat"


def single_commands(app):
    assert "jobs" not in app
    tables = [process for process in app["processes"].values() if isinstance(process, dict)]
    return [process["command"] for process in tables if process.get("once")]


@pytest.mark.parametrize(
    ("files", "command"),
    [
        ({}, f"celery -A wiki.celery beat {KEPT} --loglevel info"),
        ({"Procfile": f"ticks: {BEAT} -s /tmp/old"}, f"{BEAT} {KEPT}"),
        ({"Procfile": "beat: bin/ticks"}, "bin/ticks"),
        ({"Procfile": "worker: celery -A wiki worker -B -Q mail -S a:B"}, f"{BEAT} {KEPT} -S a:B"),
        ({"Procfile": f"worker: celery -A wiki worker --beat\nticks: {BEAT}"}, f"{BEAT} {KEPT}"),
        ({"Procfile": "worker: sh -c 'celery -A wiki worker -B'"}, "sh -c 'celery -A wiki worker -B'"),
        ({"Procfile": "worker_beat: celery -A wiki worker -EB -Q beat -S a.beat:B"}, f"{BEAT} {KEPT} -S a.beat:B"),
        ({"Procfile": "ticks: celery -A worker beat"}, f"celery -A worker beat {KEPT}"),
        ({"supervisord.conf": f"[program:ticks]\ncommand={BEAT}\nnumprocs=2"}, f"{BEAT} {KEPT}"),
        ({"uwsgi.ini": f"[uwsgi]\nattach-daemon = {BEAT}"}, f"{BEAT} {KEPT}"),
        ({"fly.toml": f"[processes]\nticks = '{BEAT}'"}, f"{BEAT} {KEPT}"),
        (compose(ticks={"build": ".", "command": BEAT}), f"{BEAT} {KEPT}"),
    ],
)
def test_beat_is_one_process_with_once(tmp_path, files, command):
    result = initialised(tmp_path, CELERY | files)
    assert single_commands(result.app) == [command]
    assert "intervals" in str(result.notes)


def test_a_clock_runs_once_and_its_intervals_get_a_note(tmp_path):
    result = initialised(tmp_path, flask("flask") | {"Procfile": "clock: python clock.py"})
    assert single_commands(result.app) == ["python clock.py"]
    assert "clock may count intervals anew at each deploy" in str(result.notes)


def test_a_command_for_cron_stays_a_job(tmp_path):
    app = initialised(tmp_path, NODE | {"Procfile": "cron: php artisan schedule:run"}).app
    assert app["jobs"] == {"cron": {"command": "php artisan schedule:run", "at": "minutely"}}


def test_one_consumer_of_huey_has_the_periodic_tasks_and_all_get_sigint(tmp_path):
    assert initialised(tmp_path, HUEY).app["processes"] == {
        "queue": "python manage.py run_huey --no-periodic",
        "periodic": {"command": "python manage.py run_huey", "once": True},
    }


def test_huey_and_procrastinate_get_workers_without_django(tmp_path):
    files = flask("flask") | {
        "config.py": "import huey, procrastinate\nmail = huey.RedisHuey()\nlater = procrastinate.App()",
        "tasks.py": "from config import mail\n@mail.task()\ndef send(): ...",
    }
    app = initialised(tmp_path, files).app
    assert single_commands(app) == ["python -m huey.bin.huey_consumer tasks.mail"]
    assert app["processes"]["procrastinate"] == "procrastinate --app=config.later worker"


def test_processes_keep_the_numbers_of_the_formation(tmp_path):
    numbers = {"bot": 1, "huey": 0, "mail": 6, "sms": 2}
    files = {
        "Procfile": "".join(f"{name}: python manage.py run_{name}\n" for name in numbers),
        "app.json": json.dumps({"formation": {name: {"quantity": number} for name, number in numbers.items()}}),
    }
    result = initialised(tmp_path, HUEY | files)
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


def test_dokkus_cron_is_a_job_and_herokus_scheduler_a_question(tmp_path):
    document = {"cron": [{"command": "python bill.py", "schedule": "0 3 * * *"}], "addons": ["scheduler:standard"]}
    result = initialised(tmp_path, flask("flask") | {"app.json": json.dumps(document)})
    assert result.app["jobs"] == {"cron_1": {"command": "python bill.py", "at": "*-*-* 03:00"}}
    assert "does not run the jobs of scheduler:standard" in result.text


@pytest.mark.parametrize(
    ("schedule", "at"),
    [
        ("*/10 9-11 * * mon-wed,7", "Mon,Tue,Wed,Sun *-*-* 09,10,11:0/10"),
        ("5 0 */2 JAN *", "*-01-1/2 00:05"),
        ("@weekly", "Sun *-*-* 00:00"),
    ],
)
def test_a_crontab_keeps_its_times(schedule, at):
    assert calendar_of(schedule) == at
    check_schedule(at)


@pytest.mark.parametrize("schedule", ["0 0 1 * 1", "@reboot", "61 * * * *", "*/0 * * * *", ""])
def test_a_crontab_without_an_equal_calendar_is_not_guessed(schedule):
    assert calendar_of(schedule) is None


@pytest.mark.parametrize("call", ["create_engine(url%s)", "SQLAlchemy(app%s)"])
def test_sqlalchemy_gets_a_note_unless_it_pings(tmp_path, call):
    assert "pool_pre_ping" in initialised(tmp_path / "a", flask("flask", FLASK + call % "")).text
    assert "pool_pre_ping" not in initialised(tmp_path / "b", flask("flask", FLASK + call % ", pool_pre_ping=1")).text


def test_doctor_names_connections_that_django_keeps_unchecked(tmp_path):
    initialised(tmp_path, django("DATABASES = {'default': dj_database_url.config(conn_max_age=600)}"))
    site, settings = load(tmp_path / "colonnade.toml").site, tmp_path / "colonnade_settings.py"
    assert list(settings_findings(site)) == []
    settings.write_text(settings.read_text().replace('    database["CONN_HEALTH_CHECKS"] = True\n', ""))
    (finding,) = settings_findings(site)
    assert finding.hint.endswith('DATABASES["default"]["CONN_HEALTH_CHECKS"] = True')
