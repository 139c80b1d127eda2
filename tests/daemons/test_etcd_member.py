"""A member of etcd with old or damaged data joins anew, but only while the others have a quorum."""

from __future__ import annotations

import re

import pytest

from colonnade.components.etcd import DATA, DROP_IN, FOUND, JOIN, ROOT
from tests.daemons.database import ETCD
from tests.daemons.servers import Container, containers, designed_site
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
# What systemd does with the unit, until /run/stop exists.
UNIT = f"""#!/bin/sh
until [ -e /run/stop ]; do
    {JOIN} || continue
    set -a; . /etc/default/etcd; . {FOUND}
    {ETCD} & etcd=$!
    echo $etcd >/run/main.pid
    {JOIN} vote & vote=$!
    wait $etcd; [ $? -gt 128 ] && EXIT_CODE=killed || EXIT_CODE=exited
    kill $vote
    AFTER_STOP
    echo has ended; sleep 1
done
rm /run/stop
"""
DAMAGE = f"printf '%0999d' 1 | dd of=$(ls {DATA}/member/wal/*.wal) bs=1 seek=99 conv=notrunc"


def ask(member: Container, words: str) -> str:
    return member.attempt(f"{ROOT}/ask {member.address}:2379 {words}").stdout.decode().strip()


def start(member: Container) -> None:
    member.run("rm -f /run/etcd.log")
    member.start("etcd", "/run/unit")


def stop(member: Container) -> None:
    member.run("touch /run/stop; while [ -e /run/stop ]; do kill -HUP $(cat /run/main.pid) || true; sleep 0.2; done")


def await_voter(member: Container) -> None:
    """A learner answers no such request."""
    try:
        until(lambda: ask(member, "member list").count(", started,") == 3, f"{member.name} is no voter", 90)
    finally:
        print(member.log("etcd")[-1500:])


def test_a_member_that_keeps_crashing_joins_anew_while_the_others_have_a_quorum(root, tmp_path):
    with containers(root, designed_site(tmp_path, "abc")) as servers:
        a, b, c = servers.values()
        for member in servers.values():
            member.run("sed -i 's|,https://127.0.0.1:2379||; /METRICS/d' /etc/default/etcd")
            member.run(f"mkdir -p $(dirname {FOUND})")
            after_stop = re.findall(r"(?m)^ExecStopPost=-?(.*)", member.run(f"cat {DROP_IN}"))
            member.write("/run/unit", UNIT.replace("AFTER_STOP", "".join(after_stop)))
        for member in servers.values():
            start(member)
        await_voter(c)
        # Signals, as from a drill or from the kernel, say nothing about its data.
        for _ in range(3):
            stop(c)
            c.run(f"[ -e /root/snapshot ] || cp -a {DATA} /root/snapshot")
            start(c)
            await_voter(c)
        assert not c.succeeds(f"test -e {DATA}.damaged")

        # The second reset brings back the data of a member that the first reset has replaced.
        reset = f"rm -r {DATA}; cp -a /root/snapshot {DATA}"
        for number, fault in enumerate((reset, reset, DAMAGE)):
            assert ask(c, f"put key {number}") == "OK"
            stop(c)
            c.run(f"rm -rf {DATA}.damaged; {fault}")
            start(c)
            await_voter(c)
            assert ask(c, "get --print-value-only key") == str(number)
            assert c.succeeds(f"test -e {DATA}.damaged/member")

        stop(b)
        stop(c)
        c.run(f"rm -r {DATA}.damaged; {DAMAGE}")
        start(c)
        until(lambda: c.log("etcd").count("has ended") > 3, "it does not try again", 90)
        assert not c.succeeds(f"test -e {DATA}.damaged")
        start(b)
        await_voter(c)
        assert ask(a, "get --print-value-only key") == "2"
