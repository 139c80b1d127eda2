"""Which times of a job run, and that no two runs overlap. The decisions in SQL meet a real PostgreSQL."""

import json
import os
import shlex
import signal
import subprocess
import sys
import time
from types import SimpleNamespace

import pytest

from colonnade.onhost.lib.postgres_client import NoAnswer
from colonnade.onhost.programs.app import measure_jobs, run_job
from colonnade.onhost.programs.app.job_runs import SILENCE
from colonnade.onhost.programs.app.run_job import HEARTBEAT, TERM, claim_run, end_of_term, send_heartbeats
from tests.components.test_lease import CLIENT
from tests.components.test_stopping import FINISHED
from tests.components.test_stopping import running as running_unit
from tests.operations.dumps.conftest import databases as databases
from tests.operations.dumps.conftest import root as root
from tests.operations.dumps.conftest import running as running
from tests.operations.dumps.postgres_on_loopback import APP, wait_until

# As 0.4.0 makes it.
TABLE = """
CREATE SCHEMA colonnade;
CREATE TABLE colonnade.runs (
    job text NOT NULL, point timestamptz NOT NULL, server text NOT NULL, token text NOT NULL,
    began timestamptz NOT NULL DEFAULT now(), alive timestamptz NOT NULL DEFAULT now(), ended timestamptz,
    status integer, PRIMARY KEY (job, point)
)
"""
# Patches the module: a session stands for the unit. The database grants the claim, and notes how the run ends.
IN_SESSION = """
from contextlib import suppress
from colonnade.onhost.programs.app.stopping import read_process

def own_unit():
    def is_member(pid):
        with suppress(OSError):
            return pid != os.getpid() and os.getsid(pid) == os.getpid() and read_process(pid).state != "Z"
    return lambda: set(filter(is_member, map(int, filter(str.isdigit, os.listdir("/proc")))))

def retry_transaction(timeout, *statements, **values):
    if ENDED in statements:
        print("recorded", values["status"], flush=True)
    if CLAIM in statements:
        return [(values["token"], "a", True, "")]
    return [(False,)] if IS_OFF in statements or AHEAD in statements else None

def due_time(schedule, second):
    return 1000
"""


def run_job_words(schedule, command, more=""):
    text = f"import sys, {run_job.__name__} as job; exec({IN_SESSION + more!r}, vars(job)); job.main(*sys.argv[1:])"
    return [sys.executable, "-Ic", text, "mail", schedule, "/bin/sh", "-c", command]


def finished(schedule, command, more="", **variables):
    words, environment = run_job_words(schedule, command, more), {**os.environ, **variables}
    return subprocess.run(words, env=environment, stdout=subprocess.PIPE, text=True, start_new_session=True, timeout=60)


@pytest.mark.parametrize(
    ("variables", "printed"),
    [
        ({"COLONNADE_SCHEDULED_SINCE": "1000.5"}, "mail: not run, because its latest time was before it got this"),
        ({"COLONNADE_SCHEDULED_SINCE": "999.5"}, "sent\nrecorded 0"),
        ({}, "sent\nrecorded 0"),
    ],
)
def test_a_missed_time_runs_only_if_the_schedule_was_live_then(variables, printed):
    done = finished("daily", "echo sent$COLONNADE_SCHEDULED_SINCE", **variables)
    assert done.returncode == 0 and done.stdout.startswith(printed)


@pytest.mark.parametrize(("command", "recorded", "status"), [("exit 3", 3, 3), ("kill -9 $$", -9, 137)])
def test_the_commands_status_is_the_jobs(command, recorded, status):
    done = finished("now", command)
    assert (done.returncode, done.stdout) == (status, f"recorded {recorded}\n")


def test_a_job_that_is_stopped_finishes_behind_its_script_before_its_end_is_recorded(tmp_path):
    with running_unit(tmp_path, *run_job_words("now", "cd . && ./start.sh")) as unit:
        unit.main.terminate()
        wait_until(lambda: "SIGTERM" in unit.lines())
        (tmp_path / "go").touch()
        assert unit.main.wait(30) == 128 + signal.SIGTERM
        assert unit.lines() == ["ready", "SIGTERM", *FINISHED, "recorded -15"]


def test_a_job_that_is_cut_off_has_failed_although_it_exits_with_0(tmp_path):
    with running_unit(tmp_path, *run_job_words("now", "exec ./pool")) as unit:
        unit.main.terminate()
        wait_until(lambda: "SIGTERM" in unit.lines())
        (tmp_path / "go").touch()
        assert unit.main.wait(30) == 128 + signal.SIGTERM
        assert unit.lines()[-2:] == ["ends with 0", "recorded -15"]


def test_a_server_whose_clock_is_ahead_leaves_the_job_to_the_others():
    done = finished("daily", "echo sent", "seconds_ahead = lambda job, scheduled: 3600")
    assert done.stdout == "mail: not run, because this server's clock is 3600 s ahead of the database's: correct it\n"


def test_the_kernel_kills_a_run_whose_heartbeats_fail(tmp_path):
    with running_unit(tmp_path, *run_job_words("now", "./pool", "TERM, HEARTBEAT = 3, 0.5")) as unit:
        assert unit.main.wait(30) == -signal.SIGKILL
        assert "mail: a run without its database for 3 s is killed, so that no two overlap" in unit.lines()


def test_a_run_that_has_ended_may_wait_for_the_database_beyond_its_term():
    slow = "TERM, record = 2, retry_transaction\n"
    slow += "retry_transaction = lambda *s, **v: time.sleep(2.5 if ENDED in s else 0) or record(*s, **v)"
    assert finished("now", "true", slow).stdout == "recorded 0\n"


@pytest.mark.parametrize(("rows", "end"), [([(1,)], 100 + TERM), ([], 100), (None, None)])
def test_only_a_confirmed_heartbeat_extends_a_run_and_a_lost_row_ends_it(rows, end):
    assert end_of_term(rows, 100) == end


def test_a_run_is_killed_before_it_counts_as_lost():
    assert TERM < SILENCE


def test_without_a_database_nobody_runs_it(monkeypatch):
    monkeypatch.setattr(run_job, "retry_transaction", lambda *statements, **values: None)
    with pytest.raises(SystemExit, match="no database for 900 s"):
        claim_run("mail", 1.0, "a")


class Runs:
    """The table of runs in a real PostgreSQL. Only the clocks are imitations."""

    def __init__(self, postgres, client):
        self.postgres, self.client, self.second = postgres, client, 0
        self.after_commit = lambda: None

    def run_transaction(self, *statements, **values):
        print(json.dumps([statements, values]), file=self.client.stdin, flush=True)
        if isinstance(rows := json.loads(self.client.stdout.readline()), str):
            raise NoAnswer(rows)
        after, self.after_commit = self.after_commit, lambda: None
        after()
        return rows

    def wait(self, seconds):
        self.second += seconds
        self.postgres.sql(f"UPDATE colonnade.runs SET alive = alive - interval '{seconds} s'")  # noqa: S608

    def heartbeat(self, token):
        """Sends one heartbeat, and returns in how many seconds the kill timer fires, or None if it stays as it was."""
        moments, waits = [], iter([False, True])
        ended = SimpleNamespace(wait=lambda seconds: next(waits), is_set=lambda: False)
        send_heartbeats("mail", token, SimpleNamespace(set=moments.append), ended)
        return moments[0] - self.second if moments else None


@pytest.fixture(params=["new", "of 0.4.0"])
def runs(request, databases, monkeypatch):
    postgres, pipe = databases.primary, subprocess.PIPE
    code = shlex.quote(CLIENT)
    words = postgres.words(f"COLONNADE_RUNS_URL='user={APP.name} dbname={APP.name}' python3 -c {code}")
    with subprocess.Popen(words, stdin=pipe, stdout=pipe, text=True) as client:
        table = Runs(postgres, client)
        if request.param != "new":
            table.run_transaction(TABLE)
        monkeypatch.setenv("COLONNADE_SERVER", "a")
        monkeypatch.setattr(run_job, "run_transaction", table.run_transaction)
        monkeypatch.setattr(run_job, "now", lambda: table.second)
        monkeypatch.setattr(run_job, "DATABASE_TIMEOUT", 0)
        yield table


@pytest.mark.lab
def test_each_time_runs_once_and_no_earlier_time_after_it(runs, capsys):
    assert claim_run("mail", 60, "first") == 0
    assert claim_run("mail", 60, "second") is None
    assert capsys.readouterr().out == "mail: a runs it, for 1970-01-01 00:01:00 UTC\n"
    runs.run_transaction(run_job.ENDED, token="first", status=0)
    assert [claim_run("mail", second, str(second)) for second in (0, 60, 120)] == [None, None, 0]


@pytest.mark.lab
def test_the_next_run_starts_only_after_the_term_of_the_run_before(runs):
    claim_run("mail", 60, "first")
    runs.wait(HEARTBEAT)
    assert runs.heartbeat("first") == TERM
    runs.wait(TERM - HEARTBEAT)
    assert claim_run("mail", 120, "second") is None
    assert claim_run("news", 120, "other") is not None
    assert runs.heartbeat("first") == TERM
    runs.wait(SILENCE)
    assert claim_run("mail", 180, "third") is not None
    assert (runs.heartbeat("first"), runs.heartbeat("third")) == (0, TERM)


@pytest.mark.lab
def test_a_claim_whose_answer_was_late_is_renewed_before_the_run_begins(runs):
    runs.after_commit = lambda: runs.wait(SILENCE)
    assert claim_run("mail", 60, "first") == SILENCE
    assert claim_run("mail", 120, "second") is None


@pytest.mark.lab
def test_a_claim_whose_answer_came_after_the_next_run_is_dropped(runs):
    runs.after_commit = lambda: runs.wait(SILENCE) or claim_run("mail", 120, "second")
    assert claim_run("mail", 60, "first") is None


@pytest.mark.lab
def test_a_failed_heartbeat_extends_nothing_and_a_run_without_its_row_ends(runs):
    claim_run("mail", 60, "first")
    connections = f"ALTER DATABASE {APP.name} ALLOW_CONNECTIONS"
    runs.postgres.sql(f"{connections} false", "postgres")
    assert runs.heartbeat("first") is None
    runs.postgres.sql(f"{connections} true", "postgres")
    runs.postgres.sql("DELETE FROM colonnade.runs")
    assert runs.heartbeat("first") == 0


@pytest.mark.lab
def test_runs_of_a_clock_that_was_ahead_block_and_hide_nothing(runs):
    second = int(time.time())
    assert 3000 < run_job.seconds_ahead("mail", second + 3600) <= 3600
    runs.run_transaction(
        run_job.SCHEMA,
        "INSERT INTO colonnade.runs SELECT 'mail', t, 'a', t::text, t, t, t, 0 "
        "FROM generate_series(now() + interval '1 h', now() + interval '3 h', '1 min') AS t",
    )
    assert runs.run_transaction(measure_jobs.LAST_RUNS, silence=SILENCE) == []
    assert claim_run("mail", second, "first") == 0
    assert runs.heartbeat("first") == TERM
    runs.run_transaction(run_job.ENDED, token="first", status=0)
    assert claim_run("mail", second, "again") is None


@pytest.mark.lab
def test_a_run_that_was_lost_in_the_future_expires_as_any_other(runs):
    claim_run("mail", time.time() + 3600, "lost")
    runs.wait(-3600)
    assert claim_run("mail", 60, "first") is None
    runs.wait(SILENCE)
    assert claim_run("mail", 120, "second") is not None
    assert runs.heartbeat("second") == TERM
