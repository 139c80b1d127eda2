"""A member of etcd with old or damaged data joins anew. A slow member stops no primary."""

from __future__ import annotations

import re
import subprocess
from time import sleep

import pytest

from colonnade.components.etcd import DATA, DROP_IN, FOUND, HOME, JOIN, ROOT
from tests.daemons.database import ETCD, database
from tests.daemons.servers import Container, containers, designed_site
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
# What systemd does with the unit, until /run/stop exists. With /run/timeout, the next end is that of a late start.
UNIT = f"""#!/bin/sh
set -a
# On the loopback interface a connection comes from the address to which it goes.
ETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION=true
until [ -e /run/stop ]; do
    . /etc/default/etcd
    {JOIN} || continue
    . {FOUND}
    etcd & etcd=$!
    echo $etcd >/run/main.pid
    {JOIN} vote & vote=$!
    wait $etcd; [ $? -gt 128 ] && EXIT_CODE=killed || EXIT_CODE=exited
    kill $vote
    rm /run/timeout 2>/dev/null && SERVICE_RESULT=timeout || SERVICE_RESULT=
    AFTER_STOP
    echo has ended; sleep 1
done
rm /run/stop
"""
DAMAGE = f"printf '%0999d' 1 | dd of=$(ls {DATA}/member/wal/*.wal) bs=1 seek=99 conv=notrunc"
DAMAGED_DATABASE = f"printf '%09999d' 1 | dd of={DATA}/member/snap/db conv=notrunc"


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


def start_all(servers: dict[str, Container]) -> None:
    for member in servers.values():
        member.run("sed -i 's|,https://127.0.0.1:2379||; /METRICS/d' /etc/default/etcd")
        member.run(f"mkdir -p $(dirname {FOUND})")
        after_stop = re.findall(r"(?m)^ExecStopPost=-?(.*)", member.run(f"cat {DROP_IN}"))
        member.write("/run/unit", UNIT.replace("AFTER_STOP", "".join(after_stop)))
    for member in servers.values():
        start(member)


def time_out(member: Container) -> None:
    until(lambda: "failed to publish local member" in member.log("etcd"), "it does not hang", 60)
    member.run("touch /run/timeout; kill -HUP $(cat /run/main.pid)")


def test_a_member_that_hangs_beside_a_leader_joins_anew(root, tmp_path):
    """Only a and c have the last entries, and a loses them. So a and b go on with a log that c cannot follow."""
    with containers(root, designed_site(tmp_path, "abc")) as servers:
        a, b, c = servers.values()
        start_all(servers)
        await_voter(a)
        stop(a)
        a.run(f"cp -a {DATA} /root/snapshot")
        start(a)
        await_voter(a)
        # With another election before the loss, the lost entries could have the same term as their successors.
        (identifier,) = re.findall(r"(\w+), started, a,", ask(a, "member list"))
        for member in (b, c):
            ask(member, f"move-leader {identifier}")
        stop(b)
        for number in range(5):
            assert ask(c, f"put lost {number}") == "OK"
        sleep(1)
        for member in (c, a):
            stop(member)
        a.run(f"rm -r {DATA}; mv /root/snapshot {DATA}")

        # To wait for the others is no fault.
        start(b)
        time_out(b)
        start(a)
        await_voter(b)
        start(c)
        time_out(c)
        await_voter(c)
        assert [member.succeeds(f"test -e {DATA}.damaged") for member in (a, b, c)] == [False, False, True]


def test_a_member_that_keeps_crashing_joins_anew_while_the_others_have_a_quorum(root, tmp_path):
    with containers(root, designed_site(tmp_path, "abc")) as servers:
        a, b, c = servers.values()
        start_all(servers)
        await_voter(c)
        # Signals, as from a drill or from the kernel, say nothing about its data.
        for _ in range(3):
            stop(c)
            c.run(f"[ -e /root/snapshot ] || cp -a {DATA} /root/snapshot")
            start(c)
            await_voter(c)
        # Neither does an address that arrives late.
        stop(c)
        c.run(f"ip addr del {c.address}/32 dev lo")
        start(c)
        until(lambda: c.log("etcd").count("has ended") >= 3, "it runs without its address", 60)
        c.run(f"ip addr add {c.address} dev lo")
        await_voter(c)
        until(lambda: c.succeeds("kill -0 $(cat /run/main.pid)"), "the unit does not start etcd", 60)
        assert not c.succeeds(f"test -e {DATA}.damaged")

        # The second reset brings back the data of a member that the first reset has replaced.
        reset = f"rm -r {DATA}; cp -a /root/snapshot {DATA}"
        for number, fault in enumerate((reset, reset, DAMAGE, DAMAGED_DATABASE)):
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
        assert ask(a, "get --print-value-only key") == "3"


@pytest.fixture
def disks(tmp_path):
    """Yields the minor numbers of three loop devices with empty file systems."""
    devices = []
    for name in "abc":
        image = tmp_path / f"{name}.ext4"
        subprocess.run(["mkfs.ext4", "-q", image, "400M"], check=True)
        devices.append(subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip())
    yield [device.removeprefix("/dev/loop") for device in devices]
    subprocess.run(["losetup", "--detach", *devices], check=True)


def move_to_disk(member: Container, disk: str) -> None:
    member.run(
        f"""pid=$(cat /run/etcd.pid); kill -HUP $pid; tail --pid=$pid -f /dev/null
        mknod /dev/etcd b 7 {disk}; mount /dev/etcd /mnt; cp -a {DATA} /mnt; mount --bind /mnt {HOME}"""
    )
    member.start("etcd", f"sh -c 'set -a; . /etc/default/etcd; exec {ETCD}'")
    await_voter(member)


def address_of_etcd_in_use(member: Container) -> str:
    """Returns the address from which the member's Patroni has last received data."""
    lines = member.run("ss -HtnpiO state established dport = :2379 | grep pid=$(cat /run/patroni.pid),").splitlines()
    newest = min(lines, key=lambda line: int(re.search(r"lastrcv:(\d+)|$", line)[1] or 0))
    return re.search(r"(\S+):2379", newest)[1]


def test_a_slow_flush_on_the_leader_of_etcd_stops_no_primary(root, tmp_path, disks):
    """The others elect a new leader meanwhile. The slow member then answers the waiting renewal with an error."""
    with database(root, tmp_path) as running:
        members = running.members.values()
        primary, *_ = running.await_whole()
        for member, disk in zip(members, disks, strict=True):
            move_to_disk(member, disk)
        started = primary.sql("SELECT pg_postmaster_start_time()")

        for _ in range(12):
            sleep(3)
            if "not a primary lessor" in primary.log("patroni"):
                break
            address = address_of_etcd_in_use(primary)
            (slow,) = (member for member in members if member.address == address)
            (identifier,) = re.findall(rf"(\w+), started, {slow.name},", ask(slow, "member list"))
            for member in members:
                ask(member, f"move-leader {identifier}")
            write = f"{ROOT}/ask {address}:2379 put key value"
            slow.run(f"sleep 1; fsfreeze -f {HOME}; {write} >/dev/null 2>&1 & sleep 2.1; fsfreeze -u {HOME}")
        assert "not a primary lessor" in primary.log("patroni"), "no renewal has met the slow flush"
        assert "demot" not in primary.log("patroni")
        assert running.await_whole()[0].sql("SELECT pg_postmaster_start_time()") == started
