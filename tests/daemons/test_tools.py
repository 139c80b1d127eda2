"""The programs that an operation starts on a database server, and their client of etcd, against the real daemons."""

from __future__ import annotations

import json
import re

import pytest

from colonnade.components.patroni.configuration import DYNAMIC
from colonnade.components.patroni.drains import DRAINED, LINK, WATCH
from colonnade.components.patroni.probes import PROGRESS, read_member, read_promotion
from colonnade.components.patroni.tools import APPLY_DYNAMIC, FORGET, REPLAY, RESET
from colonnade.model.probe import Output, Status
from colonnade.onhost.lib.wal import parse_position
from colonnade.onhost.steps.patroni_keys import read_patroni_keys
from colonnade.onhost.steps.patroni_probe import question, run_with_patroni
from colonnade.remote.agent import COMMAND, payload
from tests.daemons.database import STAND_INS, database
from tests.daemons.servers import AS_POSTGRES
from tests.lab.waiting import until
from tests.postgres_paths import DATA

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]


def test_each_program_reaches_its_result(root, tmp_path):
    with database(root, tmp_path) as running:
        former = running.await_whole()[0]
        running.patronictl(former, f"switchover --force --leader {former.name}")
        until(lambda: running.key("optime/leader").startswith("woken at "), "the replicas are not woken", 60)
        primary, replica, removed = running.await_whole()
        assert replica.run(PROGRESS) == ""
        settings = json.loads(replica.run(f"cat {RESET}.json"))
        asked = [question(f"{settings['url']}/{path}", settings["paths"]["ca"], 20) for path in ("patroni", "cluster")]
        member, cluster = json.loads(replica.run(COMMAND, payload(run_with_patroni, asked, 30)))["answer"]
        assert read_member(Output(*member))[:2] == (Status.OK, "replica, streaming")
        assert read_promotion(replica.name, Output(*cluster))[0] is Status.OK
        answer = replica.run(COMMAND, payload(read_patroni_keys, settings))
        assert f'"leader": "{primary.name}"' in json.dumps(json.loads(answer))

        replica.write("/usr/local/bin/systemctl", f'#!/bin/sh\n[ "$1" = is-active ] || {{ {STAND_INS["systemctl"]}; }}')
        replica.run(f"ln -s {DRAINED} {LINK}; {WATCH}")
        assert running.status(replica)["tags"]["nofailover"]
        replica.run(f"rm {LINK}; {WATCH}")
        assert "nofailover" not in running.status(replica).get("tags", {})

        # A parameter that needs a restart.
        assert replica.run(APPLY_DYNAMIC) == ""
        dynamic = json.loads(replica.run(f"cat {DYNAMIC}"))
        dynamic["postgresql"]["parameters"]["max_locks_per_transaction"] = 333
        replica.write(DYNAMIC, json.dumps(dynamic))
        replica.run(APPLY_DYNAMIC)
        assert json.loads(running.key("config")) == dynamic
        assert replica.sql("SHOW max_locks_per_transaction") == "333"

        until(lambda: f'"{removed.name}"' in running.key("status"), "the slot is not listed")
        replay = f"{AS_POSTGRES} {REPLAY}"
        assert (primary.run(replay), removed.run(replay)) == ("", "")
        removed.sql("SELECT pg_wal_replay_pause()")
        position = primary.sql("CREATE TABLE received ()", "SELECT pg_current_wal_lsn()")
        until(lambda: removed.sql(f"SELECT pg_last_wal_receive_lsn() >= '{position}'") == "t", "it lacks the WAL")
        running.crash(removed)
        # As after a reboot: another process has the postmaster's number.
        removed.run(f"sed -i '1s/.*/1/' {DATA}/postmaster.pid")
        until(lambda: not removed.succeeds("pgrep -x postgres"), "PostgreSQL still runs")
        log = removed.run(replay)
        assert "waiting for WAL to become available" in log
        # That line may name the segment's first page, which PostgreSQL reads again after an invalid record.
        reached = re.findall(r"(?:invalid record length|to become available) at (\w+/\w+)", log)
        assert max(map(parse_position, reached)) >= parse_position(position), log
        assert log.endswith("database system is shut down")
        primary.run(f"{FORGET} {removed.name}")
        assert f'"{removed.name}"' not in running.key("status")
        assert json.loads(running.key("config")) == dynamic
