"""The programs that an operation starts on a database server, and their client of etcd, against the real daemons."""

from __future__ import annotations

import json

import pytest

from colonnade.components.patroni.configuration import DYNAMIC
from colonnade.components.patroni.drains import DRAINED, LINK, WATCH
from colonnade.components.patroni.probes import PROGRESS
from colonnade.components.patroni.tools import APPLY_DYNAMIC, FORGET, RESET
from colonnade.onhost.steps.patroni_keys import read_patroni_keys
from colonnade.remote.agent import COMMAND, payload
from tests.daemons.database import STAND_INS, database
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]


def test_each_program_reaches_its_result(root, tmp_path):
    with database(root, tmp_path) as running:
        former = running.await_whole()[0]
        running.patronictl(former, f"switchover --force --leader {former.name}")
        until(lambda: running.key("optime/leader").startswith("woken at "), "the replicas are not woken", 60)
        primary, replica, removed = running.await_whole()
        assert replica.run(PROGRESS) == ""
        answer = replica.run(COMMAND, payload(read_patroni_keys, json.loads(replica.run(f"cat {RESET}.json"))))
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
        running.crash(removed)
        primary.run(f"{FORGET} {removed.name}")
        assert f'"{removed.name}"' not in running.key("status")
        assert json.loads(running.key("config")) == dynamic
