"""A replica is compared with the others again before its promotion, and each promotion that loses nothing goes on."""

from __future__ import annotations

import pytest

from colonnade.components.patroni.api import RESET
from colonnade.components.patroni.configuration import ON_ROLE_CHANGE
from colonnade.components.patroni.guards import FAILOVER, HANG_DETECTOR, HANG_DETECTOR_SERVICE, UNITS
from colonnade.onhost.programs.patroni.failover import FENCE
from tests.daemons.database import database
from tests.daemons.servers import AS_POSTGRES
from tests.lab.waiting import until
from tests.postgres_paths import DATA

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
HELD = "held before the leader key"
REFUSED = "is not promoted"
POSTMASTER = f"$(head -n 1 {DATA}/postmaster.pid)"
RECOVERY = f"$(pgrep -P {POSTMASTER} -f 'startup')"
# The postmaster stops first, so that it starts no other child. Unlike kill, pkill accepts a child that has just ended.
FREEZE = f"kill -STOP {POSTMASTER} && pkill -STOP -P {POSTMASTER}"
KILL_POSTGRESQL = f"{FREEZE} && pkill -KILL -P {POSTMASTER} && kill -KILL {POSTMASTER}"
KILL = f"{KILL_POSTGRESQL} $(cat /run/patroni.pid)"


@pytest.mark.parametrize(("durability", "synchronous"), [("quorum", 2), ("sync", 1)])
def test_a_candidate_that_stood_still_for_a_whole_term_is_not_promoted(root, tmp_path, durability, synchronous):
    with database(root, tmp_path, spec=f'postgres.durability = "{durability}"') as running:
        primary, stalled, other = running.await_whole(synchronous)
        primary.sql("CREATE TABLE commits (name text)")
        end = primary.sql("SELECT pg_current_wal_flush_lsn()")
        until(lambda: stalled.sql(f"SELECT pg_last_wal_replay_lsn() >= '{end}'") == "t", "the table does not arrive")
        for replica in (stalled, other):
            replica.run("touch /run/hold")
        running.crash(primary)
        until(lambda: HELD in stalled.log("patroni"), "it is no candidate", 60)
        # Without its startup process a replica does not connect again.
        stalled.run(f"kill -STOP {RECOVERY}")
        seen = len(other.log("patroni"))

        running.start(primary)
        running.await_primary(primary)
        other.run("rm /run/hold")
        # Until then its own attempt to take the key may be under way, and would succeed after the next crash.
        follows = f"following a leader ({primary.name})"
        until(lambda: follows in other.log("patroni")[seen:], "the other replica does not follow", 60)
        primary.sql("INSERT INTO commits VALUES ('acknowledged')")
        until(lambda: running.sync() == (primary.name, {other.name}), "the other replica is not listed", 60)
        other.run("touch /run/hold")
        running.crash(primary)
        stalled.run(f"kill -CONT {RECOVERY}; rm /run/hold")
        until(lambda: running.is_primary(stalled) or REFUSED in stalled.log("patroni"), "it does not go on", 60)
        other.run("rm /run/hold")

        assert running.await_primary(stalled, other).sql("TABLE commits") == "acknowledged"
        assert f"{other.name} may have commits that it lacks" in stalled.log("patroni")


def test_promotions_that_lose_nothing_or_that_an_operator_forces_go_on(root, tmp_path):
    with database(root, tmp_path) as running:
        everyone = tuple(running.members.values())
        primary, *replicas = running.await_whole()
        running.patronictl(primary, f"switchover --force --leader {primary.name}")
        running.await_primary(*replicas)

        primary, *replicas = running.await_whole()
        running.crash(primary)
        running.await_primary(*replicas)
        running.start(primary)

        # After a power cut the last primary returns with one replica.
        primary, *replicas = running.await_whole()
        for member in (*replicas, primary):
            member.run("kill -STOP $(cat /run/patroni.pid)")
        for member in (*replicas, primary):
            running.crash(member)
        running.start(replicas[0])
        until(lambda: running.status(replicas[0]).get("state") == "running", "the replica does not start", 60)
        running.start(primary)
        running.await_primary(primary, replicas[0])
        running.start(replicas[1])

        # One replica is left, and Patroni does not elect it.
        primary, survivor, lost = running.await_whole()
        primary.run("kill -STOP $(cat /run/patroni.pid)")
        running.crash(lost)
        running.crash(primary)
        running.patronictl(survivor, f"failover --force --candidate {survivor.name}")
        running.await_primary(survivor)

        # As after a restore.
        running.crash(survivor)
        survivor.run(RESET)
        running.start(survivor)
        running.await_primary(survivor)
        assert not [member.name for member in everyone if REFUSED in member.log("patroni")]
        assert survivor.log("patroni").count("before-promotion` exited with 0") >= 2


def test_each_of_two_servers_takes_over_from_the_other(root, tmp_path):
    with database(root, tmp_path, "ab") as running:
        for _ in range(2):
            primary, replica = running.await_whole()
            running.crash(primary)
            running.await_primary(replica)
            replica.sql("SELECT pg_logical_emit_message(true, 'test', 'it commits alone')")
            running.start(primary)
        assert not [name for name, member in running.members.items() if REFUSED in member.log("patroni")]


def test_the_guards_end_the_lease_of_a_frozen_and_of_a_lost_primary(root, tmp_path):
    with database(root, tmp_path, spec="postgres.frozen_after = 8") as running:
        primary, *replicas = running.await_whole()
        primary.write(
            "/usr/local/bin/systemctl", "#!/bin/sh\necho >/run/kill; while [ -e /run/kill ]; do sleep 0.1; done"
        )
        groups = primary.run(f"sed -n s/^SupplementaryGroups=//p {UNITS}/{HANG_DETECTOR_SERVICE}")
        primary.start("canary", f"setpriv --groups={groups} --bounding-set=-all,+setuid {HANG_DETECTOR}")
        has_session = "SELECT count(*) > 0 FROM pg_stat_activity WHERE application_name = 'colonnade-canary'"
        until(lambda: primary.sql(has_session) == "t", "the hang detector keeps no session")

        reload = "SELECT pg_reload_conf()"
        primary.sql(
            "ALTER SYSTEM SET pre_auth_delay = 14", reload, "SELECT pg_sleep(14)", "ALTER SYSTEM RESET ALL", reload
        )
        assert not primary.succeeds("test -e /run/kill"), "slow logins have stopped a primary that commits"

        commits = ["SELECT pg_logical_emit_message(true, 'test', ''), pg_sleep(0.5)"] * 28
        primary.sql(f"\\! kill -STOP {POSTMASTER}", *commits)
        assert not primary.succeeds("test -e /run/kill"), "it has stopped a primary that commits for others"
        # Now nobody can log in, and only the hang detector's session is left.
        until(lambda: primary.succeeds("test -e /run/kill"), "it does not kill", 60)
        primary.run(f"{KILL}; rm /run/kill")
        # The lease would last 20 s.
        until(lambda: running.key("leader") != primary.name, "the lease stays", 15)
        running.await_primary(*replicas)
        assert primary.log("canary").endswith("killing PostgreSQL and deleting its lease")
        primary.run("kill $(cat /run/canary.pid)")
        running.start(primary)

        # As on a disk that fails: its member of etcd is lost too, and its Patroni answers, but does nothing.
        # The servers share one network, so the fence is left out.
        primary, *replicas = running.await_whole()
        for replica in replicas:
            replica.write("/usr/local/bin/nft", "#!/bin/sh\n")
            replica.run(f"{FAILOVER} boot")
            replica.start("failover", FAILOVER)
        primary.run("touch /run/stuck")
        until(lambda: primary.succeeds("test -e /run/postgresql/is-stuck"), "Patroni goes on")
        primary.run(f"kill -STOP $(cat /run/etcd.pid) && {KILL_POSTGRESQL}")
        running.await_primary(*replicas)
        logs = "\n".join(replica.log("failover") for replica in replicas)
        assert logs.count(f"deleted the lease of {primary.name}, which is fenced by") == 1, logs
        for replica in replicas:
            until(lambda replica=replica: not replica.succeeds(f"test -e {FENCE}"), "the fence stays", 60)


def test_readers_that_hold_up_replay_hold_up_neither_the_promotion_nor_the_next_commit(root, tmp_path):
    with database(root, tmp_path, "abc", 'postgres.settings.max_standby_streaming_delay = "10min"') as running:
        primary, *replicas = running.await_whole()

        def answers(query):
            return {replica.sql(query) for replica in replicas}

        primary.sql("CREATE TABLE orders ()")
        until(lambda: answers("SELECT to_regclass('orders')") == {"orders"}, "a replica lacks the table")
        for replica in replicas:
            replica.start("reader", f"{AS_POSTGRES} psql -c BEGIN -c 'TABLE orders' -c '\\! sleep 600'")
        locks = "SELECT count(*) FROM pg_locks WHERE relation = 'orders'::regclass"
        until(lambda: answers(locks) == {"1"}, "a reader has no lock")
        primary.sql("ALTER TABLE orders ADD note text")
        until(lambda: answers(locks) == {"2"}, "replay does not wait")
        replicas[0].run(f"{AS_POSTGRES} {ON_ROLE_CHANGE} on_reload replica shop")
        assert answers(locks) == {"2"}, "a reload without a failover has ended a reader"

        running.crash(primary)
        insert = "INSERT INTO orders VALUES ('new')"
        running.await_primary(*replicas).run(f'timeout 60 {AS_POSTGRES} psql -c "{insert}"')
        until(lambda: answers("TABLE orders") == {"new"}, "the other replica does not follow")
