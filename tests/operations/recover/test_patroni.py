"""The real Patroni takes a promoted survivor over, and the lost servers follow it when they return."""

from __future__ import annotations

import asyncio
import shlex

import pytest

from colonnade.components.etcd import FOUND
from colonnade.components.etcd import api as etcd
from colonnade.components.patroni.api import ROOT
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.model.postgres import DEFAULT
from colonnade.model.site import Role, Server
from colonnade.onhost.steps.new_etcd import make_new_cluster
from colonnade.onhost.steps.replay_wal import replay_wal
from colonnade.operations.recover.promote import keys_script, new_cluster_of, replay_of
from colonnade.operations.recover.survey import Survey
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet
from tests.daemons.database import ETCD, database
from tests.lab.waiting import until
from tests.operations.recover.container import step_command

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def start_etcd(member):
    """Starts etcd as its unit does."""
    member.run(f"mkdir -p $(dirname {FOUND}); {etcd.JOIN}")
    member.start("etcd", f"sh -c 'set -a; . {etcd.ENVIRONMENT}; . {FOUND}; exec {ETCD}'")
    until(lambda: member.succeeds(f"{etcd.ASK} https://{member.address}:2379 endpoint status"), "etcd is silent", 90)
    member.run(f"{etcd.JOIN} vote")


def test_only_the_survivor_is_elected_and_a_lost_primary_of_an_unknown_timeline_is_rewound(root, tmp_path):
    with database(root, tmp_path) as running:
        survivor, *others = running.await_whole()
        survivor.sql("CREATE TABLE commits AS SELECT 'before' AS name")
        running.crash(survivor)
        successor = running.await_primary(*others)
        successor.sql("INSERT INTO commits VALUES ('given up')")
        (replica,) = (member for member in others if member != successor)
        for member in (replica, successor):
            running.crash(member)
        for member in (survivor, *others):
            member.run("pid=$(cat /run/etcd.pid); kill -HUP $pid; timeout 30 tail --pid=$pid -f /dev/null")

        class InContainer(Remote):
            async def run(self, words, stdin=b""):
                done = survivor.attempt(f"set +e; {words}")
                return Result(done.returncode, done.stdout, done.stderr)

        server = Server(survivor.name, survivor.address, frozenset({Role.DB}))
        fleet = Fleet({server.name: InContainer(server, None, sudo=False)})
        promotion = asyncio.run(Survey(DEFAULT, fleet, [server.name], ()).promotion())
        replay = step_command(replay_wal, replay_of(DEFAULT, promotion))
        survivor.run(f"cd /; {AS_POSTGRES} sh -c {shlex.quote(replay)}")
        keys = keys_script("shop", server, promotion.survivor.system_id, survivor.run(f"cat {ROOT}/dynamic.json"))
        survivor.run(step_command(make_new_cluster, new_cluster_of(server, keys)))
        replica.run(f"rm -r {etcd.DATA}")
        for member in (survivor, replica, successor):
            start_etcd(member)

        running.start(replica)
        until(
            lambda: "not the healthiest node" in replica.log("patroni").rpartition("pg_controldata")[2], "it leads", 90
        )
        running.start(survivor)
        assert running.await_primary(survivor, replica) == survivor
        running.start(successor)
        assert running.await_whole()[0] == survivor
        survivor.sql("INSERT INTO commits VALUES ('after')")
        for member in others:
            until(lambda member=member: member.sql("TABLE commits").split() == ["before", "after"], member.name)

        hashes = etcd.hashes_command({name: f"https://{m.address}:2379" for name, m in running.members.items()})
        assert etcd.compare_hashes(survivor.run(f"set +e; {hashes}")).groups == (("a", "b", "c"),)
        survivor.sql("INSERT INTO commits VALUES ('last')")
        running.crash(survivor)
        promoted = running.await_primary(*others)
        assert promoted.sql("TABLE commits").split() == ["before", "after", "last"]
        assert "Disabled synchronous" not in promoted.log("patroni")
