"""After resets, drains and crashes, the real Patroni elects a member with all commits, or `heal` says why not."""

from __future__ import annotations

import json
import random

import pytest

from colonnade.components.patroni.api import RESET as FORGET_PAST
from colonnade.components.patroni.drains import DRAINED, LINK
from colonnade.components.patroni.guards import HEAL
from colonnade.components.patroni.probes import WHY_NO_ELECTION, read_election
from colonnade.components.patroni.tools import STAMPS
from colonnade.model.probe import Output
from colonnade.onhost.lib.patroni import STAMP_FILE
from tests.daemons.database import database
from tests.daemons.servers import AS_POSTGRES
from tests.daemons.test_resets import COUNT, INSERTS, RESET, SNAPSHOT, boot, cut_power, write_after_snapshot
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]


def start_heal(running):
    for member in running.members.values():
        member.start("heal", f"{AS_POSTGRES} {HEAL}")


def await_stamp_after_snapshot(running, member):
    in_snapshot = int(member.run(f"cat /var/tmp/snapshot/{STAMP_FILE} || echo 0"))
    until(lambda: int(running.key(f"stamps/{member.name}") or 0) > in_snapshot, "the stamp stands still", 60)


def is_barred(running, member):
    return "reset" in running.status(member).get("tags", {})


def reason_in_status(member):
    return read_election(Output(0, member.run(WHY_NO_ELECTION)))[1]


def hold_back(replica):
    receiver = replica.sql("SELECT pid FROM pg_stat_wal_receiver")
    replica.run(f"kill -STOP {receiver}")


def drain(member):
    member.run(f"ln -s {DRAINED} {LINK}; systemctl reload patroni.service")


def test_a_reset_primary_has_no_vote_until_it_has_caught_up_with_a_primary(root, tmp_path):
    with database(root, tmp_path) as running:
        start_heal(running)
        reset, behind, late = write_after_snapshot(running)
        await_stamp_after_snapshot(running, reset)
        hold_back(behind)
        reset.sql(INSERTS[0])
        cut_power(running, reset, behind, late)
        reset.run(RESET)
        boot(running, reset)
        boot(running, behind)
        reason = (
            f"the election waits for a server with all commits; PostgreSQL does not run on {late.name}; "
            f"the disk of {reset.name} was reset; to go on without: colonnade recover --lost {late.name}"
        )
        until(lambda: reason_in_status(behind) == reason, "it gives no reason", 90)
        lost_races = behind.log("patroni").count("not the healthiest")
        until(lambda: behind.log("patroni").count("not the healthiest") > lost_races + 2, "Patroni has elected it")

        # The evidence lasts.
        cut_power(running, reset)
        boot(running, reset)
        until(lambda: is_barred(running, reset), "it is not barred again", 60)
        assert running.key("leader") == ""

        boot(running, late)
        assert running.await_primary(reset, behind, late).sql(COUNT) == "400"
        until(lambda: "xlog" in running.status(reset) and not is_barred(running, reset), "it stays barred", 90)
        assert reset.sql(COUNT) == "400" and "anew" not in reset.log("heal")
        until(lambda: reason_in_status(behind) == "", "the reason stays")
        assert not any("disk was reset" in member.log("patroni") for member in (behind, late))

        # A restore is no reset.
        primary, *replicas = running.await_whole()
        primary.run(SNAPSHOT)
        await_stamp_after_snapshot(running, primary)
        for member in running.members.values():
            member.run("kill $(cat /run/heal.pid)")
        cut_power(running, *replicas, primary)
        primary.run(f"{RESET}; {FORGET_PAST}; {AS_POSTGRES} {STAMPS}")
        running.start(primary)
        running.await_primary(primary)


def test_a_drained_replica_that_is_ahead_does_not_keep_the_only_candidate_out(root, tmp_path):
    """The replica that confirms commits loses power a moment before the primary, which stays off."""
    with database(root, tmp_path) as running:
        primary, booted, drained = write_after_snapshot(running)
        drain(drained)
        until(lambda: running.sync()[1] == {booted.name}, "the drained replica is still listed", 60)
        primary.run("kill -STOP $(cat /run/patroni.pid)")
        cut_power(running, booted)
        primary.sql("SET synchronous_commit = local", INSERTS[0])
        until(lambda: drained.sql(COUNT) == "400", "the drained replica is not ahead")
        cut_power(running, primary)
        boot(running, booted)
        assert running.await_primary(booted).sql(COUNT) == "300"


def test_replicas_that_have_failed_before_the_primary_elect_without_it(root, tmp_path):
    with database(root, tmp_path) as running:
        start_heal(running)
        primary, behind, ahead = write_after_snapshot(running)
        cut_power(running, behind)
        primary.sql(INSERTS[0])
        cut_power(running, ahead)
        until(lambda: not running.sync()[1] and ahead.name not in json.loads(running.key("failsafe")), "it is listed")
        cut_power(running, primary)
        boot(running, behind)
        until(lambda: f"PostgreSQL does not run on {ahead.name}" in reason_in_status(behind), "it gives no reason", 90)
        assert running.key("leader") == ""
        boot(running, ahead)
        assert running.await_primary(behind, ahead).sql(COUNT) == "400"


@pytest.mark.parametrize("seed", [1])
def test_no_order_of_resets_crashes_and_boots_loses_a_commit_or_leaves_no_primary(root, tmp_path, seed):
    chance = random.Random(seed)
    with database(root, tmp_path) as running:
        start_heal(running)
        running.await_whole()[0].sql("CREATE TABLE orders (number int)")
        for rows in (100, 200, 300):
            primary, *replicas = running.await_whole()
            members = sorted(running.members.values(), key=lambda member: member.name)
            until(lambda members=members: not any(is_barred(running, m) for m in members), "a bar stays", 90)
            reset, behind, order = chance.choice(members), chance.choice(replicas), chance.sample(members, 3)
            print(f"{primary.name} leads, {reset.name} is reset, {behind.name} lags", [m.name for m in order])
            reset.run(SNAPSHOT)
            await_stamp_after_snapshot(running, reset)
            hold_back(behind)
            primary.sql(INSERTS[0])
            cut_power(running, *members)
            reset.run(RESET)
            for member in order:
                boot(running, member)
                until(lambda member=member: "xlog" in running.status(member), "a member does not start", 90)
                if chance.random() < 0.3:
                    cut_power(running, member)
                    boot(running, member)
            assert running.await_primary(*members).sql(COUNT) == str(rows)
