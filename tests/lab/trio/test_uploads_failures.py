"""A program writes files all the while, and servers or processes are lost: no acknowledged file is."""

from __future__ import annotations

from datetime import UTC, datetime
from pathlib import Path
from time import sleep, time

import pytest

from tests.lab.drilled import drilled
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.trio.test_uploads import PSQL
from tests.lab.uploaded_files import run, start_writing, stored, written
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def test_with_the_server_of_the_primary_no_acknowledged_file_is_lost(with_uploads: LabSite) -> None:
    """It is an app server too, and its program writes until then."""
    site, victim = with_uploads, with_uploads.primary("patroni")
    here, there = sorted({"a", "b", "c"} - {victim})
    with start_writing(site, victim, "gone", 60) as lost, start_writing(site, here, "lost", 45) as writing:
        sleep(8)
        site.lab("stop", victim)
        try:
            expected, errors = written(writing)
            before, _ = written(lost)
            assert expected and before
            # What was in progress, at most.
            assert len(errors) <= 2
            for server in (here, there):
                assert expected.items() <= stored(site, server, "lost").items()
                assert before.items() <= stored(site, server, "gone").items()
        finally:
            site.lab("start", victim)
    site.await_verdict()


def test_a_planned_switchover_costs_no_error(with_uploads: LabSite) -> None:
    site, primary = with_uploads, with_uploads.primary("patroni")
    with start_writing(site, "a", "moved", 20) as writing:
        sleep(6)
        since = int(time())
        on(site, primary, f"patronictl -c /etc/patroni/config.yml switchover --force --leader {primary}")
        expected, errors = written(writing)
    assert not errors
    # A connection that the primary ends is an error only if a transaction has just begun, which is rare.
    for server in "abc":
        log = on(site, server, f"journalctl --unit pgbouncer --since @{since} --output cat")
        assert not [line for line in log.splitlines() if "web_uploads" in line and "RECONNECT" not in line]
    assert expected.items() <= stored(site, "b", "moved").items()
    site.await_verdict()


def test_a_program_writes_on_after_the_mounts_process_was_killed(with_uploads: LabSite) -> None:
    site = with_uploads
    with start_writing(site, "a", "killed", 20) as writing:
        sleep(6)
        on(site, "a", "systemctl kill -s KILL colonnade-uploads-web.service")
        expected, _ = written(writing)
    assert max(int(name.rpartition("-")[2]) for name in expected) > len(expected) // 2
    for server in "abc":
        assert expected.items() <= stored(site, server, "killed").items()


def test_a_drill_finds_every_file_on_every_app_server(with_uploads: LabSite, tmp_path: Path) -> None:
    ((run,),) = (drill["runs"] for drill in drilled(with_uploads, tmp_path, "uploads-killed")["drills"])
    files = next(finding for finding in run["findings"] if finding["checker"] == "files")
    assert run["error"] == ""
    assert files["verdict"] == "pass", files
    assert files["counts"]["checked"] > 0
    assert on(with_uploads, "a", "ls -A /srv/colonnade/web/uploads/files | grep drill || :") == ""


def test_a_backup_without_the_content_of_files_fails_its_verification(with_uploads: LabSite) -> None:
    site, primary = with_uploads, with_uploads.primary("patroni")

    def sql(text: str) -> None:
        on(site, primary, f"{PSQL} -v ON_ERROR_STOP=1 -c '{text}' -c 'SELECT pg_switch_wal()'")

    def verify() -> str:
        done = site.run("backup", "verify", "-e", "lab", check=False)
        return done.stdout + done.stderr

    run(site, "a", "sh", "-c", "head -c 3000000 /dev/urandom >media/content")
    assert "restored in" in verify()
    sql("CREATE TABLE kept AS SELECT * FROM jfs_blob; DELETE FROM jfs_blob")
    try:
        until(lambda: "pieces of uploaded files have no content" in verify(), "the loss was not noticed", 120)
    finally:
        sql("INSERT INTO jfs_blob SELECT * FROM kept ON CONFLICT DO NOTHING; DROP TABLE kept")
    until(lambda: "restored in" in verify(), "the next backup is bad, too", 120)


def test_files_go_back_with_the_database(with_uploads: LabSite) -> None:
    site = with_uploads
    run(site, "a", "sh", "-c", "echo old >media/photo; echo old >media/other")
    moment = datetime.now(UTC).isoformat()
    sleep(1)
    run(site, "b", "sh", "-c", "echo new >media/photo; rm media/other; echo late >media/late")
    site.run("restore", "-e", "lab", "--to", moment, "--yes")
    site.await_verdict()
    run(site, "c", "sh", "-c", "echo next >media/next")
    for server in "abc":
        assert run(site, server, "sh", "-c", "cat media/photo media/other media/next; ls media/late 2>&1 || :") == (
            "old\nold\nnext\nls: cannot access 'media/late': No such file or directory\n"
        )
    site.await_verdict()
