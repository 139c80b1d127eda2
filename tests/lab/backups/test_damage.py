"""What goes wrong with backups: their storage, their content, and the restore itself."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from colonnade.components.shared.postgres.paths import CORRUPTION
from tests.lab.backups.queries import ask
from tests.lab.machines import on
from tests.lab.sites import COMMAND, LabSite
from tests.lab.traffic import traffic
from tests.lab.waiting import until
from tests.postgres_paths import DATA

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]
KEEPERS = ("a", "b")
ARCHIVE = "/var/lib/pgbackrest/archive/colonnade"
WATCH = "systemctl start colonnade-backup-watch"
# 64 bytes in the middle of every larger file of every backup.
SPOIL = (
    "find /var/lib/pgbackrest/backup/colonnade -type f -size +8k ! -name '*.manifest*' "
    "-exec dd if=/dev/urandom of={} bs=64 seek=100 count=1 conv=notrunc status=none ';'"
)
# 1.5 GB of WAL, more than may wait.
MUCH = "SELECT pg_logical_emit_message(false, 'test', repeat(md5(i::text), 32768)) FROM generate_series(1, 1500) AS i"

# 2 MB less than the database takes; an old backup of it has some more.
LITTLE_ROOM = (
    "fallocate -l $(($(df --output=avail -B1 /var/lib | tail -n 1)"
    " - $(du -sB1 --exclude=pg_wal /var/lib/postgresql/17 | cut -f 1) + 2000000)) /var/lib/filler"
)


@contextmanager
def storage_away(site: LabSite) -> Iterator[None]:
    for server in KEEPERS:
        on(site, server, f"chmod 000 {ARCHIVE}")
    try:
        yield
    finally:
        for server in KEEPERS:
            on(site, server, f"chmod 750 {ARCHIVE}")


def test_a_storage_that_is_away_costs_no_write_and_the_gap_is_closed_afterwards(site: LabSite) -> None:
    with storage_away(site):
        with traffic(site) as running:
            ask(site, MUCH, "--admin")
            # 1 GB waits at most, beside what PostgreSQL keeps anyway (max_wal_size).
            size = on(site, site.primary("patroni"), "du -sm /var/lib/postgresql/17/colonnade/pg_wal")
            running.await_writes(20)
        assert int(size.split()[0]) < 3500 and not running.seen.failures
        on(site, "a", WATCH)
        assert "the storage of the backups does not answer" in site.run("status", "-e", "lab", check=False).stdout
    lost = ask(site, "SELECT clock_timestamp()")
    deadline = time.monotonic() + 300
    while not can_go_back(site, ask(site, "SELECT clock_timestamp()")):
        assert time.monotonic() < deadline, "no new backup has closed the gap"
        for server in KEEPERS:
            on(site, server, WATCH)
        time.sleep(5)
    site.run("restore", "-e", "lab", "--end-beside")
    refused = site.run("restore", "-e", "lab", "--to", lost, "--yes", check=False)
    assert refused.returncode and "WAL is missing" in refused.stderr
    site.run("backup", "verify", "-e", "lab")
    site.await_verdict()


def test_while_one_storage_is_away_the_other_one_gets_all_wal(site: LabSite) -> None:
    away, other = KEEPERS
    on(site, away, f"chmod 000 {ARCHIVE}")
    try:
        for _ in range(3):
            ask(site, "SELECT pg_logical_emit_message(false, 'test', 'a commit')", "--admin")
            segment = ask(site, "SELECT pg_walfile_name(pg_switch_wal())", "--admin")
        deadline = time.monotonic() + 90
        while not on(site, other, f"find {ARCHIVE} -name '{segment}*'").strip():
            assert time.monotonic() < deadline, f"{segment} is not archived"
            time.sleep(1)
    finally:
        on(site, away, f"chmod 750 {ARCHIVE}")


def test_a_missing_repository_is_created_while_the_other_keeper_makes_a_backup(site: LabSite) -> None:
    emptied, other = KEEPERS
    on(site, emptied, "rm -r /var/lib/pgbackrest/*")
    on(site, other, "systemctl start --no-block colonnade-backup")
    on(site, emptied, WATCH)
    site.await_verdict(within=300)
    on(site, other, "systemctl start colonnade-backup")
    site.run("backup", "verify", "-e", "lab")


def can_go_back(site: LabSite, moment: str) -> bool:
    return site.run("restore", "--beside", "-e", "lab", "--to", moment, check=False).returncode == 0


def test_a_primary_that_is_lost_midway_costs_no_backup_and_no_restore(site: LabSite) -> None:
    primary = site.primary("patroni")
    moment = ask(site, "SELECT clock_timestamp()")
    # The replicas get this segment, but only the primary would archive it.
    on(site, primary, "pkill -STOP -f '^postgres: .* archiver'")
    ask(site, "SELECT pg_logical_emit_message(true, 'test', 'a commit')", "--admin")
    ask(site, "SELECT pg_switch_wal()", "--admin")
    with subprocess.Popen([COMMAND, "backup", "now", "-e", "lab"], cwd=site.spec.parent) as backup:
        site.lab("stop", primary)
        # WAL that waits for the lost repository would hold it for a quarter of an hour.
        backup.wait(720)
    site.lab("start", primary)
    site.await_verdict()
    site.run("backup", "now", "-e", "lab")
    words = [COMMAND, "restore", "-e", "lab", "--to", moment, "--yes"]
    with subprocess.Popen(words, cwd=site.spec.parent, stderr=subprocess.PIPE, text=True) as restore:
        assert restore.stderr
        printed = ""
        while "is restored" not in printed:
            line = restore.stderr.readline()
            assert line, f"the restore has ended early:\n{printed}"
            printed += line
        site.lab("stop", primary)
        restore.communicate()
    assert restore.returncode
    site.lab("start", primary)
    site.run("restore", "-e", "lab", "--to", moment, "--yes")
    site.await_verdict()


def test_older_backups_make_room_for_a_new_one(site: LabSite) -> None:
    for _ in range(2):
        on(site, "a", "/etc/colonnade/backups/backup full")
    try:
        on(site, "a", LITTLE_ROOM)
        on(site, "a", "/etc/colonnade/backups/backup full")
        assert on(site, "a", "ls /var/lib/pgbackrest/backup/colonnade | grep -c 'F$'").strip() == "2"
    finally:
        on(site, "a", "rm -f /var/lib/filler")


def test_a_damaged_backup_is_found_before_it_is_needed(site: LabSite) -> None:
    site.run("backup", "verify", "-e", "lab")
    for server in KEEPERS:
        on(site, server, SPOIL)
    found = site.run("backup", "verify", "-e", "lab", check=False)
    assert found.returncode == 1 and "cannot be restored" in found.stderr
    assert "could not be restored" in site.run("status", "-e", "lab", check=False).stdout
    site.run("backup", "now", "--full", "-e", "lab")
    site.run("backup", "verify", "-e", "lab")
    site.await_verdict()


def test_a_bad_page_fails_backup_now_and_the_backup_is_repeated_from_another_member(site: LabSite) -> None:
    primary = site.primary("patroni")
    # Each keeper copies from itself if it is a replica.
    damaged = next(server for server in KEEPERS if server != primary)
    ask(site, "CREATE TABLE frozen AS SELECT generate_series(1, 1000)")
    ask(site, "VACUUM FREEZE frozen")
    file = ask(site, "SELECT pg_relation_filepath('frozen')")
    # A backup leaves the table on the replica's disk, with nothing to replay over it.
    site.run("backup", "now", "-e", "lab")
    on(site, damaged, "systemctl stop patroni")
    # Two pages of one file.
    on(site, damaged, f"dd if=/dev/urandom of={DATA}/{file} bs=64 seek=100 count=128 conv=notrunc status=none")
    on(site, damaged, "systemctl start patroni")
    site.await_verdict()
    try:
        failed = site.run("backup", "now", "--full", "-e", "lab", check=False)
        print(failed.stderr)
        damage = f"{damaged} has corrupt pages in {file}"
        assert failed.returncode == 1 and damage in failed.stderr and "another member is good" in failed.stderr
        assert f"corrupt, not restored: {damage}" in site.run("backup", "list", "-e", "lab").stdout
        listed = json.loads(site.run("backup", "list", "-e", "lab", "-o", "json").stdout)
        assert {backup["damage"] for backup in listed["corrupt"]} == {damage}
        newest = {backup["server"]: backup for backup in listed["backups"]}
        assert all(newest[backup["server"]]["end"] > backup["end"] for backup in listed["corrupt"])
        assert [newest[server]["type"] for server in KEEPERS] == ["full", "full"]
        until(lambda: f"{damaged} {file}" in on(site, primary, f"{CORRUPTION} list"), "the page is not reported")
        site.run("backup", "verify", "-e", "lab")
    finally:
        ask(site, "DROP TABLE frozen")
        ask(site, "CHECKPOINT", "--admin")
    site.await_verdict(within=300)
    site.run("backup", "now", "-e", "lab")
