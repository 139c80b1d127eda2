"""A server is reset to an earlier disk while its archive stays, with the real PostgreSQL and pgBackRest."""

from __future__ import annotations

import json
import time
from datetime import datetime

import pytest

from colonnade.components.pgbackrest.api import COPY_SOCKETS, INFO, ROOT, STATE
from colonnade.components.pgbackrest.probes import WATCH, probes
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.model.probe import Output
from tests.operations.restore.server import Server
from tests.operations.restore.test_programs import beside, container, restore, root, server
from tests.postgres_paths import DATA
from tests.sites import design_of, example

__all__ = ["container", "root", "server"]

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
SNAPSHOT = "/var/lib/postgresql/snapshot"
BACKUP, NEW_ARCHIVE = f"{ROOT}/backup", f"{ROOT}/new-archive"


def take_snapshot(server: Server) -> None:
    server.write(1)
    server.stop()
    server.run(f"cp -a {DATA} {SNAPSHOT}")
    server.start()


def reset(server: Server) -> None:
    server.stop()
    server.run(f"rm -rf {DATA} /var/spool/pgbackrest/*; cp -a {SNAPSHOT} {DATA}")
    server.start()


def write_segments(server: Server, *numbers: int) -> list[datetime]:
    """Adds each row in a segment of its own. Returns a moment after each row."""
    moments = []
    for number in numbers:
        moments.append(server.write(number))
        server.archive()
    return moments


def promote(server: Server) -> None:
    """Begins a timeline, as Patroni does after a boot."""
    server.run(f"{AS_POSTGRES} touch {DATA}/standby.signal")
    server.start()
    server.ask("SELECT pg_promote(); CHECKPOINT")


def labels(server: Server) -> list[str]:
    return [backup["label"] for backup in json.loads(server.run(INFO).stdout)[0]["backup"]]


def status(server: Server) -> tuple[str, str]:
    """Returns what `status` says of the backups after the next run of `watch`."""
    server.run(f"{AS_POSTGRES} {ROOT}/watch; cp {STATE}/watch.prom {WATCH}")
    layout = design_of(example("trio")).layout
    (probe,) = probes(layout, layout.site.servers[0])
    done = server.run(f"set +e; {probe.command}")
    return probe.read(Output(done.returncode, done.stdout))[:2]


def test_backups_fail_until_a_new_archive_begins_and_both_histories_are_restored(server):
    take_snapshot(server)
    moments = write_segments(server, 2, 3, 4, 5)
    assert status(server)[0] == "ok"
    reset(server)
    server.write(20)
    before = labels(server)

    refused = server.run(BACKUP, check=False)
    assert refused.returncode == 1 and "backup now --new-archive" in refused.stdout
    assert labels(server) == before
    assert status(server) == ("degraded", "the archive has WAL of another history: colonnade backup now --new-archive")
    # Now the server is further than the archive, and only the content of its segments differs.
    server.ask("SELECT pg_logical_emit_message(true, '', ''); SELECT pg_switch_wal();" * 7)
    assert "another history" in status(server)[1]

    server.start("max_prepared_transactions = 2")
    server.ask("BEGIN; INSERT INTO rows VALUES (21); PREPARE TRANSACTION 'open'")
    server.run(f"{NEW_ARCHIVE} check")
    server.stop()
    server.run(f"{NEW_ARCHIVE} begin")
    server.start()
    server.ask("COMMIT PREPARED 'open'")
    server.run(BACKUP)
    write_segments(server, 22)
    assert status(server)[0] == "ok"
    beside(server, moments[1])
    assert server.rows(COPY_SOCKETS) == [1, 2, 3]
    restore(server, None)
    server.start()
    assert server.rows() == [1, 20, 21, 22]


@pytest.mark.parametrize("has_twin", [False, True], ids=["other WAL", "another backup at the same position"])
def test_a_restore_passes_over_a_backup_whose_wal_is_there_only_by_name(server, has_twin):
    take_snapshot(server)
    server.write(2)
    if has_twin:
        server.back_up()
    write_segments(server, 3, 4, 5)
    reset(server)
    server.ask("CREATE TABLE of_the_other_history (); INSERT INTO rows VALUES (20)")
    server.back_up()

    (warning,) = server.target(None).warnings
    assert f"backup {labels(server)[-1]} is void" in warning
    restore(server, None)
    server.start()
    assert server.rows() == [1, 2, 3, 4, 5]
    assert server.ask("SELECT to_regclass('of_the_other_history')") == ""


def test_a_keeper_that_cannot_ask_the_primary_deletes_its_void_backup(server):
    take_snapshot(server)
    write_segments(server, 2, 3, 4)
    reset(server)
    before = labels(server)
    # The programs take it for a replica's server.
    server.run(f"touch {DATA}/standby.signal")
    failed = server.run(BACKUP, check=False)
    assert failed.returncode == 1 and "is void" in failed.stdout
    assert labels(server) == before


def test_a_later_timeline_in_the_archive_is_another_history(server):
    take_snapshot(server)
    promote(server)
    write_segments(server, 2)
    reset(server)
    assert "another history" in status(server)[1]


def test_a_reset_that_begins_a_new_timeline_needs_no_repair_and_the_old_one_is_restored(server):
    take_snapshot(server)
    moments = write_segments(server, 2, 3)
    # The archive's times are whole seconds.
    time.sleep(1.1)
    write_segments(server, 4)
    server.run(f"{AS_POSTGRES} touch {SNAPSHOT}/standby.signal")
    reset(server)
    promote(server)
    write_segments(server, 20)
    assert status(server)[0] == "ok"
    beside(server, moments[1])
    assert server.rows(COPY_SOCKETS) == [1, 2, 3]


def test_an_archiver_that_keeps_failing_degrades_the_status_and_one_that_is_slow_does_not(server):
    grow_old = f"touch -d '-10 minutes' {DATA}/pg_wal/archive_status/*.ready"
    server.start("archive_command = 'until [ -e /tmp/fail ]; do sleep 0.1; done; false'")
    server.ask("INSERT INTO rows VALUES (1); SELECT pg_switch_wal()")
    server.run(grow_old)
    assert status(server)[0] == "ok"
    server.run("touch /tmp/fail")
    while server.ask("SELECT failed_count FROM pg_stat_archiver") == "0":
        time.sleep(0.1)
    assert status(server) == ("degraded", "archiving keeps failing: colonnade logs -u patroni --grep archive")


def test_a_new_archive_is_begun_after_a_crash_and_after_an_interrupted_attempt(server):
    server.write(1)
    server.run(f"kill -QUIT $(head -n 1 {DATA}/postmaster.pid); while [ -e {DATA}/postmaster.pid ]; do sleep 0.1; done")
    server.run(f"{NEW_ARCHIVE} begin")
    server.run(f"printf half | dd of={DATA}/global/pg_control conv=notrunc")
    server.run(f"{NEW_ARCHIVE} begin")
    server.start()
    server.run(BACKUP)
    assert server.rows() == [1]


def test_a_database_that_the_archive_has_never_had_cannot_take_it(server):
    server.run("cp -a /var/lib/pgbackrest /tmp/other")
    server.begin_anew()
    server.run("rm -r /var/lib/pgbackrest/*; mv /tmp/other/* /var/lib/pgbackrest")
    refused = server.run(f"{NEW_ARCHIVE} check", check=False)
    assert refused.returncode == 1 and "restore --from-nothing" in refused.stdout
