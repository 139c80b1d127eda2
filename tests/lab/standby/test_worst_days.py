"""Takeovers between two single servers, each with several things wrong. Each test goes on where the last has ended."""

from __future__ import annotations

import re
import signal
import subprocess
import threading
import time

import pytest

from colonnade.components.pgbackrest.api import KEEP, STANZA
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.onhost.lib.bucket import SECONDS
from colonnade.onhost.lib.standby_paths import EXPORTS, FOLLOWER
from tests.lab.machines import on
from tests.lab.sql_access.clients import new_key, reading
from tests.lab.standby.pair import PRODUCTION, STANDBY, add_standby, with_one_server
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]
PGBACKREST = f"{AS_POSTGRES} pgbackrest"
SLOW_JOB = 'jobs.slow = { command = "python shop.py slow", at = "*:*:0/15" }\n'


def prepare(spec):
    with_one_server(spec)
    reader = f'database.readers.bi = {{ ssh_key = "{new_key(spec.with_name("bi"))}", tables = ["keys"] }}\n'
    spec.write_text(spec.read_text() + reader + SLOW_JOB)


def test_doctor_the_rehearsal_and_a_takeover_refuse_a_stale_checkout(pair):
    add_standby(pair)
    pair.run(STANDBY, "apply", "--yes")
    spec, stale = pair.lab.spec, pair.lab.spec.read_text()
    spec.write_text(pulled := stale + 'env.COLOUR = "red"\n')
    pair.run(PRODUCTION, "apply", "--yes")
    spec.write_text(stale)
    try:
        for command in ("take-over --yes", "take-over --rehearse", "doctor"):
            said = " ".join(pair.run(STANDBY, *command.split(), check=False).split())
            assert "has another spec or other secrets than this checkout" in said
    finally:
        spec.write_text(pulled)
    assert pair.visitor(PRODUCTION).get()["server"] == "a"
    pair.run(STANDBY, "apply", "--yes")
    assert "can take over" in pair.run(STANDBY, "take-over", "--rehearse")


def test_a_planned_takeover_lets_jobs_finish_and_ends_with_a_visit(pair):
    with pair.visitor(PRODUCTION).writing() as visitor:
        said = pair.run_documented("Move to the standby without loss")
        visitor.await_writes()
    assert "shop-b serves: a visitor's request to web was answered" in said and "export" not in said
    assert visitor.written.keys() <= set(visitor.get("/contents")["rows"])
    runs = on(pair.lab, "a", "journalctl --namespace='*' -u colonnade-web-slow -o cat --no-pager")
    assert runs.count("slow began") == runs.count("slow ended") > 0, runs
    with reading(pair.lab, "bi", "s1", STANDBY) as reader:
        assert visitor.written.keys() <= set(reader.ask("TABLE keys").split())
        assert "permission denied" in reader.ask("TABLE migrations")
    assert on(pair.lab, "s1", "systemctl is-active colonnade-overdue-query-watch") == "active\n"


def archive_segment(pair):
    """Ends the current WAL segment of s1, and returns its path in the bucket."""
    segment = pair.sql(STANDBY, "SELECT pg_walfile_name(pg_switch_wal() - 1)")
    listing = f"{PGBACKREST} repo-ls --recurse archive/{STANZA} | grep {segment}- || true"
    until(lambda: on(pair.lab, "s1", listing), "the segment is not archived", 60)
    return f"archive/{STANZA}/{on(pair.lab, 's1', listing).strip()}"


def make_gap(pair):
    """Deletes a segment that the follower on a has not fetched, and lets a backup lead beyond the gap."""
    on(pair.lab, "a", f"systemctl stop {FOLLOWER}")
    pair.visitor(STANDBY).write()
    on(pair.lab, "s1", f"{PGBACKREST} repo-rm {archive_segment(pair)}")
    pair.run(STANDBY, "backup", "now")
    on(pair.lab, "a", f"systemctl start {FOLLOWER}")


def time_out_one_request(pair):
    with pair.bucket.silent():
        time.sleep(SECONDS + 6)


def test_a_site_that_still_runs_is_replaced_after_a_rollback_a_timeout_and_a_gap(pair):
    code = pair.lab.spec.with_name("app") / "shop.py"
    code.write_text(code.read_text().replace("VERSION = 1", "VERSION = 2"))
    pair.run(STANDBY, "deploy")
    pair.run(STANDBY, "rollback")
    code.write_text(code.read_text().replace("VERSION = 2", "VERSION = 3"))
    on(pair.lab, "s1", f"chmod -x {KEEP}")
    assert "the release is live, but not in the backups" in pair.run(STANDBY, "deploy")
    on(pair.lab, "s1", f"chmod +x {KEEP}")
    (visitor := pair.visitor(STANDBY)).write()
    migrations = visitor.get("/contents")["migrations"]
    archive_segment(pair)

    (outage := threading.Thread(target=time_out_one_request, args=(pair,))).start()
    words = [pair.lab.command, "take-over", "--lost", "--yes", "-e", PRODUCTION]
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    with subprocess.Popen(words, cwd=pair.lab.spec.parent, **pipes) as command:
        said = ""
        for line in command.stdout:
            print(line, end="")
            said += line
            if line.startswith("Until then they take writes"):
                command.send_signal(signal.SIGSTOP)
                try:
                    make_gap(pair)
                finally:
                    command.send_signal(signal.SIGCONT)
    outage.join()
    assert command.returncode == 0 and "makes no backups" not in said
    assert re.search(r"(?s)shop-b has stopped on s1.*out of reach.*the last commit of shop-b.*a is the primary", said)
    assert re.search(r"shop-b ran release \w+ of web, which the bucket does not have.*\nRelease \w+ starts", said)
    assert not pair.running("s1") and visitor.get() | {"server": "a", "version": 1} == visitor.get()
    contents = visitor.get("/contents")
    assert visitor.written and visitor.written.keys() <= set(contents["rows"]) and contents["migrations"] == migrations


def test_the_replaced_site_refuses_a_deploy_and_exports_what_the_gap_has_hidden(pair):
    assert f"{pair.lab.name} serves" in pair.run(STANDBY, "deploy", check=False)
    assert EXPORTS in pair.run(STANDBY, "stand-by", "--yes")
    dump = on(pair.lab, "s1", f"pg_restore -f - {EXPORTS}/*/web.dump")
    assert set(re.findall(r"key-[0-9a-f]{32}", dump)) > set(pair.visitor(PRODUCTION).get("/contents")["rows"])


def test_a_bucket_that_cannot_be_read_is_not_taken_for_that_of_another_database(pair):
    assert "cannot be read" in on(pair.lab, "a", f"! PGBACKREST_REPO1_CIPHER_PASS=wrong {KEEP} ls 2>&1")
