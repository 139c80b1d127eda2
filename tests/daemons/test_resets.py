"""Members that return with the data of a snapshot, under the real Patroni and `heal`."""

from __future__ import annotations

import pytest

from colonnade.components.patroni.configuration import ON_ROLE_CHANGE
from colonnade.components.patroni.guards import HEAL
from colonnade.components.patroni.probes import RECENT_FORKS
from colonnade.components.patroni.tools import REPLAY, STAMPS
from colonnade.onhost.lib.patroni import BAR_FILE
from colonnade.onhost.programs.patroni.forks import FOLDER
from tests.daemons.database import database
from tests.daemons.servers import AS_POSTGRES
from tests.lab.waiting import until
from tests.postgres_paths import BIN, DATA

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
POSTGRES = f"$(head -n 1 {DATA}/postmaster.pid) $(pgrep -P $(head -n 1 {DATA}/postmaster.pid))"
SNAPSHOT = f"kill -STOP {POSTGRES} || true; cp -a {DATA} /var/tmp/snapshot; kill -CONT {POSTGRES} || true"
RESET = f"rm -r {DATA}; mv /var/tmp/snapshot {DATA}; rm {DATA}/postmaster.pid"
INSERTS = ["INSERT INTO orders SELECT generate_series(1, 100)"] * 3
COUNT = "SELECT count(*) FROM orders"


def cut_power(running, *members):
    for member in members:
        member.run("kill -STOP $(cat /run/patroni.pid)")
    for member in members:
        running.crash(member)
        member.run(f"rm -f {BAR_FILE}")


def boot(running, member):
    """Starts Patroni as its unit does."""
    member.run(f"{AS_POSTGRES} {REPLAY} >>/run/patroni.log 2>&1")
    member.run(f"{AS_POSTGRES} {STAMPS} >>/run/patroni.log 2>&1")
    running.start(member)


def write_after_snapshot(running, *statements):
    """Returns the members. Both replicas have three commits that the snapshot of the primary lacks."""
    primary, *replicas = running.await_whole()
    primary.sql("DROP TABLE IF EXISTS orders", "CREATE TABLE orders (number int)")
    primary.run(SNAPSHOT)
    primary.sql(*INSERTS, *statements)
    until(lambda: {replica.sql(COUNT) for replica in replicas} == {"300"}, "a replica lacks the rows")
    return primary, *replicas


def test_a_primary_whose_reset_no_stamp_shows_is_not_promoted_without_a_replica(root, tmp_path):
    with database(root, tmp_path) as running:
        reset, *replicas = write_after_snapshot(running)
        cut_power(running, *replicas, reset)
        reset.run(RESET)
        boot(running, reset)
        until(lambda: running.is_primary(reset) or "is not promoted" in reset.log("patroni"), "it is no candidate", 90)
        until(lambda: running.key("leader") != reset.name, "it keeps the key")
        # They could not be elected if the candidate had written /failsafe.
        for replica in replicas:
            boot(running, replica)
        assert running.await_primary(*replicas).sql(COUNT) == "300"


def test_members_that_cannot_open_as_replicas_come_up_after_a_power_cut(root, tmp_path):
    with database(root, tmp_path) as running:
        primary, *replicas = write_after_snapshot(running)
        savepoints = "SAVEPOINT next_row; INSERT INTO orders VALUES (0);" * 99
        primary.start("import", f'{AS_POSTGRES} psql -c BEGIN -c "{savepoints}" -c "SELECT pg_sleep(600)"')
        sleeping = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
        until(lambda: primary.sql(sleeping) == "1", "the transaction has ended")
        primary.sql("CHECKPOINT", "INSERT INTO orders VALUES (1)")
        cut_power(running, *replicas, primary)
        for member in (*replicas, primary):
            boot(running, member)
            member.start("heal", f"{AS_POSTGRES} {HEAL}")
        assert running.await_whole()[0].sql(COUNT) == "301"
        assert "PostgreSQL stand-alone backend" in primary.log("patroni")


def test_a_replica_without_progress_is_copied_anew(root, tmp_path):
    with database(root, tmp_path) as running:
        reset, *replicas = write_after_snapshot(running, *["SELECT pg_switch_wal()", "CHECKPOINT"] * 3)
        cut_power(running, reset)
        running.await_primary(*replicas)
        reset.run(RESET)
        # Without `replay`, Patroni's crash recovery writes WAL that the real history does not have.
        running.start(reset)
        reset.start("heal", f"{AS_POSTGRES} {HEAL}")
        until(lambda: "copies the database anew: it makes no progress" in reset.log("heal"), "it is not copied", 150)
        running.await_whole()
        assert reset.sql(COUNT) == "300" and reset.run(RECENT_FORKS) == ""


def test_the_commits_that_an_operator_gives_up_are_named_and_their_wal_is_kept(root, tmp_path):
    with database(root, tmp_path) as running:
        reset, *replicas = write_after_snapshot(running)
        cut_power(running, *replicas, reset)
        reset.run(RESET)
        boot(running, reset)
        until(lambda: running.key("leader") == reset.name, "it takes no key", 90)
        running.etcd(f"""put /service/shop/failover '{{"member": "{reset.name}"}}'""")
        running.await_primary(reset)
        for replica in replicas:
            boot(running, replica)
        running.await_whole()
        for replica in replicas:
            assert replica.sql(COUNT) == "0"
            summary = replica.run(RECENT_FORKS)
            assert summary.startswith("3 commits from 20") and f"their WAL is in {FOLDER}/" in summary
            assert int(replica.run(f"{BIN}/pg_waldump {FOLDER}/*/0* 2>&1 | grep -c 'desc: INSERT'")) >= 300

        # Patroni would not exit before this callback.
        running.crash(replicas[0])
        replicas[0].run(f"timeout 60 {AS_POSTGRES} {ON_ROLE_CHANGE} on_reload replica shop")
