"""The servers' programs restore with the real PostgreSQL and pgBackRest: each reaches its target, or fails."""

from __future__ import annotations

import base64
import json
import re
import shlex
import time
from datetime import datetime

import pytest

from colonnade.components.pgbackrest.api import (
    CONFIG,
    CONVERT,
    COPY_SOCKETS,
    FOLLOW,
    FULL_DUE,
    KEEP,
    PARTNER_CONFIG,
    REHEARSAL_PORT,
    REHEARSAL_SOCKETS,
    ROOT,
)
from colonnade.components.pgbackrest.partner import SETTINGS
from colonnade.components.pgbackrest.probes import VERIFICATION
from colonnade.components.shared.postgres.paths import AS_POSTGRES, SOCKETS
from colonnade.components.shared.programs import python_program
from colonnade.components.shared.rendering import render
from colonnade.model.postgres import DEFAULT
from colonnade.onhost.lib import standby_paths as standby
from colonnade.onhost.lib.wal import parse_position
from colonnade.operations.backup.recovery_target import Goal
from colonnade.operations.restore.replace_database import recover_commands, restore_commands
from tests.golden.test_accepted import root
from tests.operations.restore.server import ADDRESS, ARCHIVE, PGBACKREST, Server, booted
from tests.postgres_paths import BIN, DATA
from tests.sites import ROOT as PROJECT

__all__ = ["root"]

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
REHEARSAL = (REHEARSAL_SOCKETS, REHEARSAL_PORT)
VERIFY = f"{ROOT}/verify now"
HANG = f"""sed -i '/^import sys/a if sys.argv[1] == "serve": __import__("signal").pause()' {ROOT}/fetch-wal"""
OLD = "/var/lib/postgresql/old"
KEYS = "/etc/colonnade/tls/postgres/server"
TLS = (f"ssl_cert_file = '{KEYS}.crt'", f"ssl_key_file = '{KEYS}.key'")


@pytest.fixture(scope="module")
def container(root, tmp_path_factory):
    with booted(root, tmp_path_factory.mktemp("server")) as server:
        server.run(f"cp {ROOT}/settings* {ROOT}/fetch-wal /root")
        yield server


@pytest.fixture
def server(container):
    container.run(f"cp /root/settings* /root/fetch-wal {ROOT}")
    container.begin_anew()
    return container


def beside(server: Server, moment: datetime, check: bool = True):
    return server.run(f"{ROOT}/beside start {shlex.join(server.target(Goal(moment)).options)}", check=check)


def rehearse(server: Server) -> None:
    server.run(f"{ROOT}/rehearsal start {ADDRESS}")


def restore(server: Server, moment: datetime | None, check: bool = True):
    """Replaces the data as on a primary. Without a moment it does so as after the loss of all servers."""
    target = server.target(moment and Goal(moment))
    commands = restore_commands(DEFAULT, "a", "a", target) if moment else recover_commands(DEFAULT, "a", "a", target)
    server.stop()
    return server.run(commands["a"], check=check)


def limit_in_wal(server: Server, name: str) -> int:
    return int(server.run(f"{BIN}/pg_controldata {DATA} | grep '^{name} setting'").stdout.split()[-1])


def test_restores_pass_limits_that_were_raised_and_lowered_since_the_backup(server):
    server.write(1)
    server.start("max_connections = 120", "max_locks_per_transaction = 128", "max_prepared_transactions = 5")
    server.ask("BEGIN; INSERT INTO rows VALUES (2); PREPARE TRANSACTION 'two'; COMMIT PREPARED 'two'")
    server.start("max_connections = 30", "max_locks_per_transaction = 64", "max_prepared_transactions = 0", *TLS)
    moment = server.write(3)
    server.write(4)
    server.archive()

    beside(server, moment)
    assert server.rows(COPY_SOCKETS) == [1, 2, 3]
    assert "restored in" in server.run(VERIFY).stdout
    rehearse(server)
    assert server.rows(*REHEARSAL) == [1, 2, 3, 4]
    restore(server, moment)
    # A replica with today's limit must be able to replay the promotion.
    assert limit_in_wal(server, "max_connections") <= 30
    server.start()
    assert server.rows() == [1, 2, 3]


def test_restores_need_no_library_and_no_memory_that_only_the_backup_had(server):
    library = f"{BIN}/../lib/gone.so"
    server.run(f"cp {BIN}/../lib/auth_delay.so {library}")
    server.run(f"cp {DATA}/postgresql.conf /tmp/plain.conf")
    server.start("shared_preload_libraries = 'gone'", "session_preload_libraries = 'gone'")
    server.run(f"echo \"shared_buffers = '8000GB'\" >>{DATA}/postgresql.conf")
    server.back_up()
    server.run(f"cp /tmp/plain.conf {DATA}/postgresql.conf; rm {library}")
    server.start("shared_preload_libraries = 'pg_stat_statements'")
    server.ask("CREATE EXTENSION pg_stat_statements; CREATE EXTENSION bloom; CREATE INDEX ON rows USING bloom (n)")
    moment = server.write(1)
    server.archive()

    beside(server, moment)
    assert server.ask("SELECT count(*) > 0 FROM pg_stat_statements", COPY_SOCKETS) == "t"
    server.run(VERIFY)
    restore(server, moment)


def test_a_backup_that_a_restore_has_left_behind_is_passed_over(server):
    moment = server.write(1)
    server.write(2)
    server.back_up()
    restore(server, moment)
    server.start(*TLS)
    server.write(3)
    server.archive()
    rehearse(server)
    assert server.rows(*REHEARSAL) == [1, 3]


def test_a_keeper_that_was_away_when_a_timeline_began_still_serves_its_backup(server):
    first = server.write(1)
    server.write(2)
    server.archive()
    restore(server, first)
    server.start()
    moment = server.write(3)
    server.write(4)
    server.archive()
    restore(server, moment)
    server.start()
    server.archive()
    # A second repository has everything. The first lacks the history of the moment's timeline.
    server.run(
        f"""cp {CONFIG} /tmp/one.conf; cp -a /var/lib/pgbackrest /tmp/second; mv /tmp/second /var/lib/pgbackrest/second
        sed -i -e '/^repo1-/{{p;s/^repo1-/repo2-/;s|=/var/lib/pgbackrest$|&/second|}}' {CONFIG}
        rm {ARCHIVE}/*/00000002.history"""
    )
    try:
        target = server.target(Goal(moment, 2))
        assert {"--repo=1", "--target-timeline=2"} < {*target.options}
        server.run(f"{ROOT}/beside start {shlex.join(target.options)}")
        assert server.rows(COPY_SOCKETS) == [1, 3]
        server.stop()
        server.run(restore_commands(DEFAULT, "a", "a", target)["a"])
    finally:
        server.run(f"cp /tmp/one.conf {CONFIG}")
    server.start()
    assert server.rows() == [1, 3]


def test_a_backup_with_a_corrupt_page_is_passed_over(server):
    server.write(1)
    path = server.ask("VACUUM FREEZE rows; SELECT pg_relation_filepath('rows')")
    server.stop()
    server.run(f"dd if=/dev/urandom of={DATA}/{path} bs=64 seek=10 count=1 conv=notrunc")
    server.start("autovacuum = off", *TLS)
    server.back_up()
    said = server.run(f"{ROOT}/rehearsal start {ADDRESS}").stdout
    assert server.rows(*REHEARSAL) == [1]
    assert "has a corrupt page, so " in said


def three_segments(server: Server) -> str:
    """Archives rows 1 to 3, and returns a pattern for the file of the second row."""
    for number in (1, 2, 3):
        server.write(number)
        if number == 2:
            segment = server.ask("SELECT pg_walfile_name(pg_current_wal_lsn())")
        server.archive()
    return f"{ARCHIVE}/*/*/{segment}-*"


def test_a_gap_in_the_archive_is_not_taken_for_its_end(server):
    server.run(f"rm {three_segments(server)}")
    failed = server.run(VERIFY, check=False)
    assert failed.returncode and "WAL is missing after segment" in failed.stdout
    assert "colonnade_backup_verified 0" in server.run(f"cat {VERIFICATION}").stdout
    assert "cannot be restored" in server.target(None).warnings[0]
    restore(server, None)
    server.start()
    assert server.rows() == [1]


def test_a_segment_that_cannot_be_read_is_not_taken_for_the_end(server):
    server.run(f"chmod 0 {three_segments(server)}")
    assert server.run(VERIFY, check=False).returncode
    failed = restore(server, None, check=False)
    assert failed.returncode and "before the target" in failed.stdout


def test_a_damaged_record_is_not_taken_for_the_end(server):
    path = three_segments(server)
    name = path.rpartition("/")[2][:24]
    server.run(f"""{PGBACKREST} --no-archive-async archive-get {name} /tmp/{name}; rm {path}
        dd if=/dev/urandom of=/tmp/{name} bs=64 seek=1 count=1 conv=notrunc
        {PGBACKREST} --no-archive-async --reset-archive-push-queue-max archive-push /tmp/{name}""")
    for failed in (server.run(VERIFY, check=False), restore(server, None, check=False)):
        assert failed.returncode and "but the archive goes on" in failed.stdout


def test_a_copy_that_makes_no_progress_fails_and_is_removed(server):
    moment = server.write(1)
    server.archive()
    # The restore_command hangs.
    server.run(f"""sed -i 's/"patience": 600/"patience": 15/' {ROOT}/settings.json
        {HANG}""")
    failed = beside(server, moment, check=False)
    assert failed.returncode and "no progress for 15 s" in failed.stdout and "progress: replays WAL" in failed.stdout
    assert server.run("ls /var/lib/postgresql").stdout == "17\n"


def test_an_interrupted_verification_removes_its_copy_and_raises_no_alert(server):
    server.archive()
    server.run(VERIFY)
    # Nobody reads its output, as after the end of the operator's connection.
    assert server.run(f"{{ {VERIFY} || echo interrupted >&2; }} | true").stdout.endswith("interrupted\n")
    assert server.run("ls /var/lib/postgresql").stdout == "17\n"
    # As `systemctl stop` does it, while the copy waits for WAL.
    server.run(f"""{HANG}
        {VERIFY} & until systemctl -q is-active colonnade-verification; do kill -0 $!; sleep 0.1; done
        kill -TERM $!; wait $! || [ $? = 141 ]""")
    assert server.run("ls /var/lib/postgresql").stdout == "17\n"
    assert server.run("systemctl is-active colonnade-verification", check=False).returncode
    assert "colonnade_backup_verified 1" in server.run(f"cat {VERIFICATION}").stdout


def test_the_weekly_verification_raises_its_alert_only_if_a_second_try_fails_too(server):
    unit = "colonnade-backup-verification.service"
    server.run(f"sed -i 's/sleep 600/sleep 5/' /etc/systemd/system/{unit}; systemctl daemon-reload")
    server.run(f"rm -f {VERIFICATION}; cp {DATA}/postgresql.conf /tmp/plain.conf")
    server.archive()
    # As during an apply whose setting is taken back.
    spoil = f"echo \"shared_preload_libraries = 'missing'\" >>{DATA}/postgresql.conf"
    server.run(f"""{spoil}
        systemctl start {unit} &
        until systemctl status {unit} | grep -q '[0-9] sleep 5$'; do kill -0 $!; sleep 0.1; done
        [ ! -e {VERIFICATION} ]
        cp /tmp/plain.conf {DATA}/postgresql.conf
        wait $!""")
    assert "colonnade_backup_verified 1" in server.run(f"cat {VERIFICATION}").stdout
    assert server.run(f"{spoil}; systemctl start {unit}", check=False).returncode
    assert "colonnade_backup_verified 0" in server.run(f"cat {VERIFICATION}").stdout


def test_a_copy_has_the_table_that_was_being_dropped_at_its_moment_and_takes_no_write(server):
    server.write(1)
    moment = server.ask("BEGIN; DROP TABLE rows; SELECT clock_timestamp(); COMMIT")
    server.archive()
    beside(server, datetime.fromisoformat(moment))
    assert server.ask("SET lock_timeout = '5s'; TABLE rows", COPY_SOCKETS) == "1"
    assert "read-only transaction" in server.ask("DELETE FROM rows", COPY_SOCKETS, check=False)


def test_a_copy_reaches_no_other_database(server):
    """The running database stands for any other."""
    server.start("listen_addresses = '*'", *TLS)
    server.back_up()
    server.ask("""CREATE EXTENSION postgres_fdw; CREATE EXTENSION dblink; CREATE PUBLICATION everything;
        CREATE SERVER outside FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1', port '5432');
        CREATE USER MAPPING FOR postgres SERVER outside;
        CREATE FOREIGN TABLE outside (n int) SERVER outside OPTIONS (table_name 'rows')""")
    moment = server.write(100)
    assert server.ask("SELECT n FROM outside") == "100"
    server.archive()
    beside(server, moment)
    rehearse(server)
    update = "UPDATE rows SET n = 99"
    for copy, statement in (
        (REHEARSAL, "UPDATE outside SET n = 99"),
        (REHEARSAL, "CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port=5432' PUBLICATION everything"),
        (REHEARSAL, f"COPY rows TO PROGRAM 'psql -h {SOCKETS} -p 5432 -c \"{update}\" 2>/tmp/said'"),
        (REHEARSAL, f"SELECT dblink_exec('host=127.0.0.1 port=5432', '{update}')"),
        ((COPY_SOCKETS,), f"SELECT dblink_exec('host={SOCKETS} port=5432', '{update}')"),
        ((COPY_SOCKETS,), "SELECT n FROM outside"),
    ):
        answer = server.ask(statement, *copy, check=False)
        assert server.rows() == [100], statement
        assert "Network is unreachable" in answer + server.run("cat /tmp/said; rm /tmp/said", check=False).stdout
    assert "accepting" in server.run(f"pg_isready -h {ADDRESS} -p {REHEARSAL_PORT}").stdout


def test_a_server_that_returns_after_a_total_loss_is_shut_out(server):
    before_loss = server.write(1)
    server.write(2)
    server.archive()
    server.stop()
    server.run(f"cp -a {DATA} {OLD}")
    restore(server, None)
    server.start(*TLS)
    server.back_up()
    server.write(3)

    # It runs pgBackRest alone, as the programs of every release do in the end.
    old = f"pgbackrest --stanza=colonnade --pg1-path={OLD} --lock-path=/tmp/old"
    settings = f"port = 5440\narchive_command = '{old} --no-archive-async archive-push %p'\n"
    server.run(
        f"cat >>{OLD}/postgresql.conf; {AS_POSTGRES} {BIN}/pg_ctl -D {OLD} -l /tmp/old.log start", settings.encode()
    )
    try:
        files = f"find {ARCHIVE}/17-1 /var/lib/pgbackrest/backup -type f | sort | xargs md5sum"
        unchanged = server.run(files).stdout
        server.ask("INSERT INTO rows VALUES (666); SELECT pg_switch_wal()", port=5440)
        refused = server.run(f"{AS_POSTGRES} {old} --pg1-port=5440 backup", check=False)
        assert refused.returncode and "do not match" in refused.stdout
        assert "no backups of this database" in server.run(f"PGPORT=5440 {ROOT}/keep ls", check=False).stdout
        deadline = time.monotonic() + 60
        while server.ask("SELECT failed_count > 0 FROM pg_stat_archiver", port=5440) != "t":
            assert time.monotonic() < deadline
            time.sleep(0.5)
        assert server.run(files).stdout == unchanged
    finally:
        server.run(f"{AS_POSTGRES} {BIN}/pg_ctl -D {OLD} -m immediate stop")

    server.archive()
    server.run(f"{ROOT}/keep ls")
    rehearse(server)
    assert server.rows(*REHEARSAL) == [1, 2, 3]
    beside(server, before_loss)
    assert server.rows(COPY_SOCKETS) == [1]

    identifier = "SELECT system_identifier FROM pg_control_system()"
    former = {server.ask(identifier), server.ask(identifier, COPY_SOCKETS)}
    restore(server, before_loss)
    server.start()
    assert server.rows() == [1] and server.ask(identifier) not in former
    server.back_up()
    server.run(VERIFY)


def test_a_site_that_was_shut_out_by_mistake_gets_its_repository_back(server):
    server.archive()
    server.stop()
    server.run(f"cp -a {DATA} {OLD}")
    restore(server, None)
    server.start()
    server.back_up()
    server.stop()
    server.run(f"rm -r {DATA}; mv {OLD} {DATA}")
    server.start(*TLS)
    (command,) = re.findall(r"(?m)^runuser .* stanza-upgrade$", (PROJECT / "docs/backups.md").read_text())
    server.run(command)
    server.back_up()
    server.write(1)
    server.archive()
    rehearse(server)
    assert server.rows(*REHEARSAL) == [1]


def test_a_repository_that_takes_no_writes_stops_no_recovery(server):
    server.write(1)
    server.archive()
    server.stop()
    server.run("chmod -R a-w /var/lib/pgbackrest")
    try:
        assert "warning: the bucket takes no writes" in restore(server, None).stdout
    finally:
        server.run("chmod -R u+w /var/lib/pgbackrest")
    server.start()
    assert server.rows() == [1]


def change_settings(server: Server, **changes: object) -> None:
    path = f"{ROOT}/settings.json"
    server.run(f"cat >{path}", json.dumps(json.loads(server.run(f"cat {path}").stdout) | changes).encode())


def test_a_replica_keeps_no_wal_beyond_the_moment(server):
    moment = server.write(1)
    segment = server.ask("SELECT pg_walfile_name(pg_current_wal_lsn())")
    server.write(2)
    server.archive()
    target = server.target(Goal(moment))
    server.stop()
    server.run(restore_commands(DEFAULT, "ab", "b", target)["a"])
    assert "shut down in recovery" in server.run(f"{BIN}/pg_controldata {DATA}").stdout
    assert all(name < segment for name in re.findall(r"(?m)^\w{24}$", server.run(f"ls {DATA}/pg_wal").stdout))


def test_a_verification_finds_uploads_without_content(server):
    change_settings(server, has_uploads=True)
    server.ask("""CREATE DATABASE web_uploads;\n\\c web_uploads
        CREATE TABLE jfs_setting AS SELECT 'format' AS name, '{"Name": "files"}' AS value;
        CREATE TABLE jfs_chunk_ref AS SELECT chunkid, 3 AS size, 1 AS refs FROM generate_series(1, 2) AS chunkid;
        CREATE TABLE jfs_blob AS SELECT 'files/chunks/0/0/1_0_3'::bytea AS key, 'abc'::bytea AS data""")
    server.archive()
    failed = server.run(VERIFY, check=False)
    assert failed.returncode and "1 pieces of uploaded files have no content" in failed.stdout


def test_files_are_kept_beside_the_backups(server):
    change_settings(server, partner_config=CONFIG)
    server.run(f"{KEEP} put my-web-1.json; {KEEP} live my-web-1.json; {KEEP} rm my-web-1.json", b"secret")
    assert server.run(f"{KEEP} ls; {KEEP} partner ls").stdout == "my-web.json\n" * 2
    assert server.run(f"{KEEP} get my-web.json; {KEEP} partner get my-web.json").stdout == "secret" * 2
    assert server.run("grep -r secret /var/lib/pgbackrest/releases", check=False).returncode == 1
    assert server.run(f"{KEEP} get my-web-1.json", check=False).returncode
    server.run("chmod 0 /var/lib/pgbackrest/backup")
    assert "cannot be read" in server.run(f"{KEEP} ls", check=False).stdout


def install_follower(server: Server) -> None:
    """Adds what a site with a partner has. The partner's repository is a folder in the server's own."""
    for file in (*python_program(FOLLOW, "pgbackrest.follow"), *python_program(CONVERT, "pgbackrest.convert")):
        server.run(f"base64 -d >{file.path}; chmod 755 {file.path}", base64.b64encode(file.data))
    change_settings(server, partner_config=PARTNER_CONFIG)
    server.run(f"cat >>{ROOT}/settings", "".join(f"{name}={value}\n" for name, value in SETTINGS.items()).encode())
    unit = f"/etc/systemd/system/{standby.FOLLOWER}"
    paths = {"stands_by": standby.STANDS_BY, "follows": standby.FOLLOWS, "sockets": standby.FOLLOWER_SOCKETS}
    server.run(f"cat >{unit}", render("standby", unit, root=standby.STATE, data=DATA, follow=FOLLOW, **paths).encode())
    server.run(f"""mkdir -p {standby.STATE}; install -m 644 {DATA}/pg_hba.conf {DATA}/pg_ident.conf {standby.STATE}
        sed 's|=/var/lib/pgbackrest$|&/partner|' {CONFIG} >{PARTNER_CONFIG}""")
    # The container has no network to wait for.
    server.run("systemctl mask systemd-networkd-wait-online")


def test_a_former_primary_archives_its_last_commit_follows_and_is_promoted(server):
    install_follower(server)
    assert server.run(f"{FOLLOW} restore", check=False).stdout == "this site serves\n"
    server.start("max_connections = 120")
    server.back_up()
    server.start("archive_command = 'false'")
    server.ask("CREATE DATABASE web")
    server.write(1)
    committed = parse_position(server.ask("SELECT pg_current_wal_lsn()"))
    server.run(f"{AS_POSTGRES} {BIN}/pg_ctl -D {DATA} -m immediate stop; touch {standby.STANDS_BY}")
    try:
        timeline, end = server.run(f"{FOLLOW} last-wal 2>/dev/null").stdout.split()
        assert timeline == "1" and int(end) >= committed
        # The partner has all that. This site's own archive also has a timeline that the partner never knew.
        server.run(f"""cp -a /var/lib/pgbackrest /tmp/partner; mv /tmp/partner /var/lib/pgbackrest/partner
            touch {ARCHIVE}/17-1/0000000A.history""")

        assert "progress: exports web" in server.run(f"{FOLLOW} restore").stdout
        server.run(f"pg_restore --list {standby.EXPORTS}/*Z/web.dump")
        assert "exports" not in server.run(f"{FOLLOW} restore").stdout
        deadline = time.monotonic() + 60
        while (answer := server.ask("SELECT n FROM rows", standby.FOLLOWER_SOCKETS, check=False)) != "1":
            assert time.monotonic() < deadline, answer
            time.sleep(0.5)
        assert server.run(f"{FOLLOW} checkpoint; {FOLLOW} last-wal").stdout == ""

        server.run(f"{FOLLOW} promote 1; rm {FULL_DUE}; [ ! -e {standby.FOLLOWS} ]; [ ! -e {standby.DISPENSABLE} ]")
        server.start()
        assert server.rows() == [1]
        assert server.ask("SELECT pg_is_in_recovery(), timeline_id FROM pg_control_checkpoint()") == "f|11"
    finally:
        server.run(f"systemctl stop {standby.FOLLOWER}; rm -r {standby.STANDS_BY} {standby.STATE}")
