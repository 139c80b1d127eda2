"""A survivor, a lost primary and their archive: the real PostgreSQL and pgBackRest on loopback."""

from __future__ import annotations

import asyncio
import shlex
from dataclasses import replace
from datetime import UTC, datetime

import pytest

from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.errors import UserError
from colonnade.model.postgres import DEFAULT
from colonnade.model.site import Role, Server
from colonnade.onhost.steps.replay_wal import replay_and_promote, replay_wal
from colonnade.operations.recover.promote import replay_of
from colonnade.operations.recover.promotion import SKIPPED_TIMELINES, describe_loss
from colonnade.operations.recover.survey import Survey
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet
from tests.lab.waiting import until
from tests.operations.recover.container import step_command
from tests.postgres_paths import BIN, DATA

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
LOST, THIRD = "/var/lib/postgresql/lost", "/var/lib/postgresql/third"
PORTS = {DATA: 5001, LOST: 5002, THIRD: 5003}
ARCHIVE = "/var/lib/pgbackrest/archive/colonnade/17-1"
CONFIG = f"""[global]
repo1-path=/var/lib/pgbackrest
repo1-retention-full=9
compress-type=zst
start-fast=y
log-level-file=off
[colonnade]
pg1-path={DATA}
pg1-socket-path=/tmp"""
# Patroni writes the empty targets too.
SETTINGS = """unix_socket_directories = '/tmp'
listen_addresses = ''
shared_buffers = 16MB
max_connections = 20
fsync = off
wal_keep_size = 1GB
archive_mode = on
archive_command = 'pgbackrest --stanza=colonnade --pg1-path=$PWD archive-push %p'
recovery_target = ''
recovery_target_lsn = ''
recovery_target_name = ''
recovery_target_time = ''
recovery_target_xid = ''
recovery_target_timeline = 'latest'"""


class Scene:
    """It begins with a primary in `first`, a backup of it, and a replica in the other folder."""

    def __init__(self, server, first):
        self.server, self.rows = server, 0
        server.write("/etc/pgbackrest.conf", CONFIG)
        server.write("/etc/settings", SETTINGS)
        server.run("install -d -o postgres /var/lib/pgbackrest /var/lib/postgresql /var/lib/postgresql/17")
        self.run(f"{BIN}/initdb -k --no-sync {first}; cat /etc/settings >>{first}/postgresql.conf")
        self.start(first)
        self.sql(first, "CREATE TABLE rows (n int)")
        self.pgbackrest(first, "stanza-create")
        self.pgbackrest(first, "backup")
        self.add_replica(LOST if first == DATA else DATA, first)

    def run(self, script):
        return self.server.run(f"cd /; {AS_POSTGRES} sh -ec {shlex.quote(script)}")

    def sql(self, folder, query):
        return self.run(f"psql -h /tmp -p {PORTS[folder]} -AtqXc {shlex.quote(query)}")

    def pgbackrest(self, folder, words):
        port = "" if "restore" in words else f"--pg1-port={PORTS[folder]}"
        self.run(f"pgbackrest --stanza=colonnade --pg1-path={folder} {port} {words}")

    def start(self, folder):
        self.run(f"{BIN}/pg_ctl start -D {folder} -o '-p {PORTS[folder]}' -l {folder}.log || ! cat {folder}.log")

    def crash(self, folder):
        self.run(f"{BIN}/pg_ctl stop -D {folder} -m immediate")

    def add_replica(self, folder, primary):
        self.run(f"{BIN}/pg_basebackup -h /tmp -p {PORTS[primary]} -D {folder} -R -c fast --no-sync")
        self.start(folder)

    def until(self, folder, query):
        until(lambda: self.sql(folder, query) == "t", f"{folder}: {query}", 120)

    def write(self, primary, *replicas):
        self.rows += 1
        self.sql(primary, f"INSERT INTO rows VALUES ({self.rows})")  # noqa: S608
        for replica in replicas:
            self.until(replica, f"SELECT max(n) = {self.rows} FROM rows")  # noqa: S608

    def archive(self, primary):
        """Returns the name of the segment that it has ended."""
        name = self.sql(primary, "SELECT pg_walfile_name(pg_switch_wal())")
        self.until(primary, f"SELECT last_archived_wal >= '{name}' FROM pg_stat_archiver")  # noqa: S608
        return name

    def promote(self, folder):
        self.run(f"{BIN}/pg_ctl promote -D {folder}")

    def survey(self, places=("b",)):
        server = self.server

        class InContainer(Remote):
            async def run(self, words, stdin=b""):
                status, output, errors = server.attempt(words)
                return Result(status, output.encode(), errors.encode())

        remote = InContainer(Server("b", "127.0.0.1", frozenset({Role.DB})), None, sudo=False)
        return asyncio.run(Survey(DEFAULT, Fleet({"b": remote}), ("b",), places).promotion())

    def recover(self, promotion):
        """Returns the rows that the survivor has afterwards."""
        self.run(step_command(replay_wal, replay_of(DEFAULT, promotion)))
        self.start(DATA)
        assert int(self.sql(DATA, "SELECT timeline_id FROM pg_control_checkpoint()")) == promotion.new_timeline
        return self.read(DATA)

    def read(self, folder):
        return [int(n) for n in self.sql(folder, "SELECT n FROM rows ORDER BY n").split()]


def failed_over(server, *, writes_on):
    """The survivor was the primary, and crashed after row 1. Rows 2 and 3 are in the archive, and row 4 is lost."""
    scene = Scene(server, DATA)
    scene.write(DATA, LOST)
    if writes_on:
        scene.promote(LOST)
        scene.sql(DATA, "INSERT INTO rows VALUES (-1)")
        scene.sql(DATA, "CHECKPOINT")
        scene.crash(DATA)
    else:
        scene.run(f"{BIN}/pg_ctl stop -D {DATA}")
        scene.promote(LOST)
    for _ in range(2):
        scene.write(LOST)
        scene.archive(LOST)
    return scene


def test_a_survivor_that_was_away_replays_the_archive_and_skips_the_numbers_of_lost_timelines(server):
    scene = failed_over(server, writes_on=False)
    before = datetime.now(UTC)
    scene.write(LOST)
    scene.crash(LOST)
    files = f"find {DATA} /var/lib/pgbackrest -type f -exec md5sum {{}} + | sort | md5sum"
    unchanged, promotion = scene.run(files), scene.survey()
    assert scene.run(files) == unchanged
    assert scene.survey(places=()).end.commit.time < promotion.end.commit.time < before
    assert (promotion.backup, promotion.new_timeline) == (None, 3 + SKIPPED_TIMELINES)
    assert scene.recover(promotion) == [1, 2, 3]

    # The backup from before leads across the skipped numbers, and so does a replica.
    scene.write(DATA)
    scene.archive(DATA)
    scene.pgbackrest(THIRD, "--archive-mode=off restore")
    scene.start(THIRD)
    scene.until(THIRD, "SELECT NOT pg_is_in_recovery()")
    assert scene.read(THIRD) == [1, 2, 3, 5]
    scene.crash(THIRD)
    scene.run(f"rm -r {THIRD}")
    scene.pgbackrest(THIRD, "--type=preserve restore")
    scene.run(
        f"touch {THIRD}/standby.signal; echo \"primary_conninfo = 'host=/tmp port=5001'\" >{THIRD}/postgresql.auto.conf"
    )
    scene.start(THIRD)
    scene.write(DATA, THIRD)


def test_a_former_primary_that_wrote_on_is_replaced_by_a_backup_only_when_the_replay_has_succeeded(server):
    scene = failed_over(server, writes_on=True)
    scene.sql(LOST, "ALTER SYSTEM SET max_connections = 40")
    scene.run(f"{BIN}/pg_ctl restart -D {LOST} -l {LOST}.log")
    scene.write(LOST)
    last = scene.archive(LOST)
    scene.crash(LOST)
    promotion = scene.survey()
    assert promotion.backup
    files = f"find {DATA} -type f -exec md5sum {{}} + | sort | md5sum"
    unchanged = scene.run(files)
    scene.run(f"mv {ARCHIVE}/*/{last}-* /tmp")
    with pytest.raises(AssertionError, match="ended before the replay was complete"):
        scene.recover(promotion)
    assert scene.run(files) == unchanged
    scene.run(f"mv /tmp/{last}-* {ARCHIVE}/{last[:16]}")
    assert scene.recover(scene.survey()) == [1, 2, 3, 4]


def test_a_replica_that_is_ahead_of_the_archive_keeps_its_own_commits_through_several_attempts(server):
    scene = Scene(server, LOST)
    scene.write(LOST)
    scene.archive(LOST)
    scene.write(LOST, DATA)
    for folder in (LOST, DATA):
        scene.crash(folder)
    first = scene.survey()
    assert (first.route, first.has_gap) == (None, False)
    # It ends after the promotion, before it has written the history files of the skipped numbers.
    scene.run(step_command(replay_and_promote, replay_of(DEFAULT, first)))
    second = scene.survey()
    assert second.end.commit == first.end.commit
    assert scene.recover(second) == [1, 2]
    scene.write(DATA)
    scene.archive(DATA)
    assert len(scene.run(f"ls {ARCHIVE}/*.history").split()) == second.new_timeline - 1


def test_a_gap_in_the_archive_is_named_and_a_later_backup_leads_across_it(server):
    scene = Scene(server, LOST)
    scene.write(LOST, DATA)
    scene.crash(DATA)
    names = []
    for _ in range(3):
        scene.write(LOST)
        names.append(scene.archive(LOST))
    scene.run(f"rm {ARCHIVE}/*/{names[1]}-*")
    short = scene.survey()
    assert (short.backup, short.route.segments[-1]) == (None, int(names[0][8:], 16))
    assert "has newer WAL, but lacks" in describe_loss(short, datetime.now(UTC))
    scene.pgbackrest(LOST, "--type=full backup")
    scene.write(LOST)
    scene.archive(LOST)
    scene.crash(LOST)
    whole = scene.survey()
    assert whole.backup and not whole.has_gap
    assert scene.recover(whole) == [1, 2, 3, 4, 5]


def test_the_last_segment_before_a_promotion_counts_if_the_new_timeline_has_none_in_the_archive(server):
    scene = Scene(server, LOST)
    scene.add_replica(THIRD, LOST)
    scene.write(LOST, DATA)
    scene.crash(DATA)
    scene.write(LOST, THIRD)
    scene.crash(LOST)
    scene.promote(THIRD)
    scene.until(THIRD, "SELECT last_archived_wal LIKE '%.partial' FROM pg_stat_archiver")
    scene.crash(THIRD)
    promotion = scene.survey()
    assert promotion.new_timeline == 3 + SKIPPED_TIMELINES
    assert scene.recover(promotion) == [1, 2]


def test_an_archive_that_cannot_be_read_stops_the_recovery_and_is_never_taken_for_the_end_of_the_wal(server):
    scene = failed_over(server, writes_on=False)
    scene.crash(LOST)
    promotion = scene.survey()
    server.run("chmod 0 /var/lib/pgbackrest/archive")
    with pytest.raises(UserError, match="--without-archive"):
        scene.survey()
    with pytest.raises(AssertionError, match="ended before the replay was complete"):
        scene.recover(promotion)
    server.run("chmod 750 /var/lib/pgbackrest/archive")
    assert scene.recover(scene.survey()) == [1, 2, 3]


def test_a_replay_that_misses_the_announced_commit_fails(server):
    scene = Scene(server, DATA)
    scene.crash(DATA)
    promotion = scene.survey()
    later = replace(promotion.end.commit, position=promotion.end.position + (1 << 30))
    with pytest.raises(AssertionError, match="the replay has ended at"):
        scene.recover(replace(promotion, end=replace(promotion.end, commit=later)))
