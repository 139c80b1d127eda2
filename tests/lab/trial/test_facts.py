"""One trial on one machine, whose app changes from round to round. The tests run in this order."""

from __future__ import annotations

import re
import time

import pytest

from colonnade import lab
from colonnade.spec import load
from colonnade.trial.machine import lab_name
from tests.lab.podman import INSTALL, build_base, podman
from tests.lab.trial.projects import PYTHON, Project

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]

IN_IMAGE = 'dockerfile = "Dockerfile"'
DONE = "done: a picture"


@pytest.fixture(scope="module")
def trial(tmp_path_factory):
    folder = tmp_path_factory.mktemp("trial")
    project = Project.create(folder / "shop")
    name = lab_name(load(project.folder / "colonnade.toml"))
    lab.down(name)
    try:
        with podman(folder):
            build_base("localhost/colonnade-test-node", folder, f"{INSTALL} nodejs")
            with project.trial() as trial:
                yield trial
    finally:
        lab.down(name)


def assert_facts(trial, expected):
    """Asserts that the round has these facts and no others: a pattern for each, and a part of its fix."""
    for pattern in expected:
        trial.wait_for(f"{pattern}.*\n  try: ", within=90)
    facts = trial.facts
    assert len(facts) == len(expected), facts
    for pattern, fix in expected.items():
        assert [fix in line for text, line in facts.items() if re.search(pattern, text)] == [True], (pattern, facts)


def upload(trial):
    return trial.curl("/upload", "-F", f"file=@{trial.project.folder}/static/site.css")


def test_a_right_app_gives_no_fact(trial):
    assert "round 1: visited 3 pages, 0 facts" in trial.printed
    assert trial.curl("/login", "-d", "name=admin") == "Hello, admin"
    assert upload(trial) == "stored"
    deadline = time.monotonic() + 60
    while DONE not in trial.curl("/"):
        assert time.monotonic() < deadline, "the process did not run the task"
        time.sleep(0.2)
    # Longer than any fact waits.
    time.sleep(8)
    assert trial.facts == {}


def test_the_browser_stays_at_localhost_and_the_workers_take_turns(trial):
    assert f'href="{trial.url}/me"' in trial.curl("/")
    assert {trial.curl("/page") for _ in range(2)} == {"worker 1", "worker 2"}


def test_a_command_runs_in_the_sandbox_with_the_apps_variables(trial):
    done = trial.project.run("try", "--run", "python migrate.py && id -un && ls media && touch /var/lib/a")
    assert (done.returncode, done.stdout.split()) == (1, ["app-web", "picture.png"])
    assert "Read-only file system" in done.stderr


def test_a_changed_process_restarts_nothing_else(trial):
    log = trial.project.folder / ".colonnade/lab/try/output.log"
    before = len(log.read_text())
    trial.round(keys=PYTHON.replace("python tasks.py", "python task.py"))
    assert_facts(
        trial, {"process tasks ended with status 2: .*can't open file 'task.py'": "", "not find task.py": "add it"}
    )
    assert {line.partition(":")[0] for line in log.read_text()[before:].splitlines()} == {"web process tasks"}


@pytest.mark.parametrize(
    ("app", "expected"),
    {
        "unset_variable": {"a worker ended .*KeyError: 'PAYMENT_TOKEN'": 'PAYMENT_TOKEN = "…" in [apps.web.env]'},
        "error": {"GET /page answers 500: ZeroDivisionError": ""},
        "missing_file": {"answers 500": "", "does not find prices.json": "add it to the app's folder"},
        "missing_folder": {"answers 500": "", "folder media/avatars does not": 'migrate = "mkdir -p media/avatars &&'},
        "missing_program": {"answers 500": "", "the program wkhtmltopdf": 'packages = ["wkhtmltopdf"]'},
        "missing_library": {"answers 500": "", "the library libvips.so.42": 'packages = ["libvips42"]'},
        "write": {"answers 500": "", "cannot write exports": "write below media"},
        "sqlite_file": {"SQLite database media/tasks.db open for writing": "DATABASE_URL"},
        "debugging": {"settings for development: DEBUG = True": "has read, and not found, SHOP_MODE"},
        "mail": {"answers 500": "", "cannot connect to smtp.example.com:2525": '"587/tcp", "2525/tcp"]'},
        "health": {"the health page /healthz uses the database": "health = "},
        "static_file": {"/assets/site.js answers 404": 'static = "assets" and static_url = "/assets/"'},
        "link": {"/page links to http://localhost:8000/cart": "https://${DOMAIN}"},
        "cookie": {"the cookie cart lacks Secure": "SESSION_COOKIE_SECURE"},
        "other_queue": {"the queue queue:high has 1 waiting": "[apps.web.processes]"},
    }.items(),
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_round_finds_the_fault_by_itself(trial, app, expected):
    trial.round(app)
    assert_facts(trial, expected)
    if app == "error":
        assert "return str(1 / 0)" in trial.printed
    if app == "other_queue":
        trial.project.run("try", "--run", "python -c 'import right; right.cache.delete(\"queue:high\")'")


def test_a_login_that_one_worker_knows(trial):
    assert trial.round("login") == {}
    trial.curl("/login", "-d", "name=admin")
    assert_facts(trial, {"one worker knows your login at /me": "keep sessions in PostgreSQL or Valkey"})


def test_a_session_that_lives_in_one_worker_and_its_cure(trial):
    def poll():
        sid = trial.curl("/poll")
        return {trial.curl(f"/poll?sid={sid}", "--no-fail") for _ in range(4)}

    assert trial.round("polls") == {}
    assert poll() == {"known", "unknown"}
    assert_facts(trial, {r"one worker accepts the session \(sid\) at /poll": "sticky = true"})
    assert trial.round("polls", f"{PYTHON}sticky = true\n") == {}
    assert ", 0 facts" in trial.printed
    assert poll() == {"known"}


def test_an_upload_that_stays_in_tmp(trial):
    assert trial.round("upload") == {}
    upload(trial)
    assert_facts(trial, {"keeps an uploaded file in /tmp/picture.png": "write below media"})


@pytest.mark.parametrize(
    ("keys", "expected"),
    {
        "migrate": (
            PYTHON.replace("migrate.py", "-c 'import forgotten'"),
            "migrate ended with status 1: ModuleNotFound",
        ),
        "collect": (f"{PYTHON}collect = \"python -c 'import forgotten'\"\n", "collect failed: ModuleNotFoundError"),
        "job": (f"{PYTHON}jobs.sum = {{ command = 'false', at = 'daily' }}\n", "job sum ended with status 1"),
        "spec": (f"{PYTHON}migrat = 'true'\n", r"colonnade.toml:\d+:1: .*migrat"),
    }.values(),
    ids=["migrate", "collect", "job", "spec"],
)
def test_a_step_that_fails(trial, keys, expected):
    trial.round(keys=keys)
    trial.wait_for(expected, within=90)


def test_paths_are_the_apps_own_after_collect(trial):
    trial.round("write", f'{PYTHON}collect = "true"\n')
    trial.wait_for("again: web: a worker cannot write exports:", within=90)


def test_the_database_has_lasted_through_all_rounds(trial):
    assert trial.round() == {}
    assert ", 0 facts" in trial.printed
    assert DONE in trial.curl("/")


def test_a_fact_that_a_changed_migrate_cures_is_gone(trial):
    trial.round("missing_folder")
    trial.wait_for("the folder media/avatars does not exist", within=90)
    trial.round("missing_folder", PYTHON.replace("python migrate.py", "mkdir -p media/avatars && python migrate.py"))
    assert ", 0 facts" in trial.printed


def test_a_python_program_on_another_port(trial):
    trial.round(keys='command = "python -m flask run --host 0.0.0.0"\n')
    assert_facts(trial, {"listens on port 5000, not on": "port = 5000", "a worker ended .*in use": ""})


@pytest.mark.parametrize(
    ("fault", "expected"),
    {
        "none": {},
        "write": {"answers 500: Error: ": "", "cannot write exports": 'writable = ["exports"]'},
        "program": {"answers 500: .*Error: spawnSync": "", "the program ffmpeg": "install it in the Dockerfile"},
        "cache": {"cannot connect to redis:6379": "REDIS_URL"},
        "port": {"a worker ended .*EADDRINUSE": "", "listens on port 3000": "port = 3000"},
    }.items(),
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_an_image_with_node(trial, fault, expected):
    trial.round(keys=f'{IN_IMAGE}\nenv.FAULT = "{fault}"\n')
    assert_facts(trial, expected)


def test_the_printed_line_cures_the_fault(trial):
    assert trial.round(keys=f'{IN_IMAGE}\nenv.FAULT = "port"\nport = 3000\n') == {}
    assert trial.curl("/") == "ok"


def test_the_end_reports_all_rounds_and_deletes_the_machine(trial):
    report = trial.end()
    assert trial.process.returncode == 0
    assert len(report["facts"]) > 25
    assert not any(fact["current"] for fact in report["facts"])
    unchecked = "the settings of web (the spec names no application of Python)"
    assert report["not_seen"][:2] == [unchecked, "pages that nobody opened"]
    assert not lab.exists(lab_name(load(trial.project.folder / "colonnade.toml")))
