"""A corrupt page fails the backup, another member is copied instead, and the last good backup stays."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from colonnade.components.pgbackrest.api import INFO, ROOT, STANZA
from colonnade.components.shared.postgres.paths import AS_POSTGRES, CORRUPTION
from colonnade.operations.backup.listing import parse
from tests.golden.test_accepted import root as root  # the image
from tests.lab.waiting import until
from tests.operations.backup.members import PG_CTL, Member, little_room, members
from tests.postgres_paths import DATA
from tests.sites import ROOT as PROJECT
from tests.sites import designed

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
BACKUP = f"{ROOT}/backup"
# In place of the program that keeps the reports in etcd.
RECORDER = """#!/bin/sh
touch /tmp/reports
if [ "$1" = list ]; then cat /tmp/reports; else echo "$2 $3" >>/tmp/reports; fi
"""


@pytest.fixture(scope="module")
def cluster(root: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[Member]]:
    with members(root, tmp_path_factory.mktemp("members"), designed("trio")) as started:
        for keeper in started[:2]:
            keeper.require(f"cat >{CORRUPTION} <<'END'\n{RECORDER}END\nchmod 755 {CORRUPTION}")
        # A backup waits until both repositories have its WAL.
        started[1].require(f"{BACKUP} first >/tmp/first.log 2>&1 &")
        started[0].require(f"{BACKUP} first")
        until(lambda: started[1].backups() == ["full"], "b has no backup", 120)
        yield started


@pytest.fixture
def trio(cluster: list[Member]) -> list[Member]:
    """Returns the servers with one good full backup on the primary a, which copies from b."""
    for keeper in cluster[:2]:
        keeper.require("rm -f /tmp/reports")
    cluster[0].require(f"{BACKUP} full")
    with little_room(cluster[0], 0.15):
        cluster[0].watch()
    assert cluster[0].backups() == ["full"]
    return cluster


@contextmanager
def bad_page(primary: Member, *damaged: Member) -> Iterator[str]:
    """Yields the file of a new table, whose first page is corrupt on the damaged members."""
    primary.ask("CREATE TABLE frozen AS SELECT generate_series(1, 1000)", "VACUUM FREEZE frozen", "CHECKPOINT")
    file, position = primary.ask("SELECT pg_relation_filepath('frozen')", "SELECT pg_current_wal_lsn()").split()
    try:
        for member in damaged:
            replayed = f"SELECT coalesce(pg_last_wal_replay_lsn() >= '{position}', true)"
            until(lambda: member.ask(replayed) == "t", "the replica lacks the table")  # noqa: B023
            spoil = f"dd if=/dev/urandom of={DATA}/{file} bs=64 seek=100 count=1 conv=notrunc status=none"
            member.require(f"{PG_CTL} stop && {spoil} && {PG_CTL} start")
        yield file
    finally:
        primary.ask("DROP TABLE frozen", "CHECKPOINT")


def test_a_bad_page_on_a_replica_fails_the_backup_which_is_repeated_from_the_other(trio: list[Member]) -> None:
    a, b, _ = trio
    with bad_page(a, b) as file:
        failed = a.run(f"{BACKUP} full")
        assert failed.returncode == 1 and f"b has corrupt pages in {file}" in failed.stdout, failed.stdout
        assert a.backups() == ["full", "full corrupt", "full"]
        assert a.require("cat /tmp/reports") == f"b {file}"
        assert parse("a", a.require(INFO).encode())[1].damage == f"b has corrupt pages in {file}"
        assert not a.watch()["failed"]
        # From then on b is left out.
        a.require(f"{BACKUP} diff")
        assert a.backups()[3:] == ["diff"]


def test_a_keeper_finds_its_own_bad_page_and_ends_at_the_primary(trio: list[Member]) -> None:
    a, b, c = trio
    with bad_page(a, b, c) as file:
        assert b.run(f"{BACKUP} diff").returncode == 1
        assert b.require("cat /tmp/reports").splitlines() == [f"b {file}", f"c {file}"]
        assert b.backups()[-3:] == ["diff corrupt", "diff corrupt", "diff"]


def test_a_corrupt_primary_still_lets_a_replica_be_copied(trio: list[Member]) -> None:
    a, b, _ = trio
    for keeper in (a, b):
        keeper.require("echo a base/5/1259 >/tmp/reports; chown postgres /tmp/reports")
        keeper.require(f"{BACKUP} diff")


def test_without_a_healthy_member_nothing_expires_and_nothing_loops(trio: list[Member]) -> None:
    a, b, c = trio
    good = a.info()[0]
    with bad_page(a, a, b, c):
        assert a.run(f"{BACKUP} full").returncode == 1
        assert a.backups() == ["full", *["full corrupt"] * 3]
        with little_room(a, 0.05), days_kept(a, 0):
            metrics = a.watch()
            assert "no room" in a.run(f"{BACKUP} full").stdout
            a.require(f"runuser -u postgres {ROOT}/watch expire")
        assert a.backups() == ["full", *["full corrupt"] * 3] and a.info()[0] == good
        assert metrics["failed"] and not metrics["due"] and not metrics["gap"]
        assert metrics["oldest_timestamp_seconds"] == metrics["newest_timestamp_seconds"] == good["timestamp"]["stop"]
        # The next night costs one small backup.
        assert a.run(BACKUP).returncode == 1
        assert a.backups()[4:] == ["diff corrupt"]
        runbook = (PROJECT / "docs/runbooks/BackupFailed.md").read_text()
        a.require(re.search(r"`(runuser .*)LABEL`", runbook)[1] + a.info()[1]["label"])
        assert a.backups() == ["full", "full corrupt", "full corrupt", "diff corrupt"] and not a.watch()["gap"]
    # After the repair the next backup is a full one, and only then the older ones expire.
    a.require("rm /tmp/reports")
    with days_kept(a, 0):
        a.require(BACKUP)
    assert a.backups() == ["full"] and a.info()[0] != good
    assert not a.watch()["failed"]


@contextmanager
def days_kept(member: Member, days: int) -> Iterator[None]:
    before = member.require(f"cat {ROOT}/watch.json")
    member.require(f"echo '{json.dumps({**json.loads(before), 'days': days})}' >{ROOT}/watch.json")
    try:
        yield
    finally:
        member.require(f"echo '{before}' >{ROOT}/watch.json")


def test_every_member_finds_the_backups_of_both_keepers(trio: list[Member]) -> None:
    trio[1].require(f"{BACKUP} full")
    for member in trio:
        choice, *warnings = member.require(f"{AS_POSTGRES} {ROOT}/choose-backup {STANZA}").splitlines()
        assert choice.split()[:2] == ["2", trio[1].info()[-1]["label"]]
        assert not [warning for warning in warnings if "cannot be read" in warning]
