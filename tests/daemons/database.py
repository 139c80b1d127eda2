"""etcd, Patroni and PostgreSQL of a site in containers."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from colonnade.components.patroni.configuration import CONFIG
from colonnade.components.patroni.drains import FOLDER
from colonnade.onhost.lib.patroni import BAR_FILE
from tests.daemons.servers import AS_POSTGRES, Container, containers, designed_site
from tests.lab.waiting import until
from tests.postgres_paths import DATA

TLS = "/etc/colonnade/tls/patroni"
# On the loopback interface a connection comes from the address to which it goes.
ETCD = "etcd --experimental-peer-skip-client-san-verification"
# Patroni as its unit starts it, except that it stands still before it takes the leader key while /run/hold exists,
# and before each cycle while /run/stuck exists.
PATRONI = """#!/usr/bin/python3
import os, re, runpy, time, patroni.postgresql
from patroni.ha import Ha
acquire_lock, run_cycle = Ha.acquire_lock, Ha.run_cycle
def stuck(self):
    while os.path.exists("/run/stuck"):
        open("/run/postgresql/is-stuck", "w").close()
        time.sleep(0.05)
    return run_cycle(self)
Ha.run_cycle = stuck
def held(self):
    if os.path.exists("/run/hold"):
        print("held before the leader key", flush=True)
    while os.path.exists("/run/hold"):
        time.sleep(0.05)
    return acquire_lock(self)
Ha.acquire_lock = held
if __name__ == "__main__":
    with open("/etc/systemd/system/patroni.service.d/50-colonnade.conf") as unit:
        runpy.run_path(re.search("ExecStart=(/[^ ]+)", unit.read())[1], run_name="__main__")
"""
ROUTINE = re.compile("no action|Lock owner|waiting for WAL|updated leader lock")
# What the programs ask systemd.
STAND_INS = {
    "systemctl": '[ "$*" = "reload patroni.service" ] && kill -HUP "$(cat /run/patroni.pid)"',
    "journalctl": "case $* in *--since=-2s*) tail -n 8 /run/patroni.log ;; *) cat /run/patroni.log ;; esac",
    "logger": 'echo "$*" >>/run/postgresql/logged',
}


@dataclass(frozen=True)
class Database:
    members: dict[str, Container]

    def etcd(self, words: str) -> str:
        first = next(iter(self.members.values()))
        tls = f"--cacert {TLS}/ca.crt --cert {TLS}/server.crt --key {TLS}/server.key"
        return first.run(f"etcdctl --endpoints {first.address}:2379 {tls} {words}")

    def key(self, name: str) -> str:
        return self.etcd(f"get --print-value-only /service/shop/{name}")

    def sync(self) -> tuple[str, set[str]]:
        record = json.loads(self.key("sync") or "{}")
        return record.get("leader", ""), set(filter(None, (record.get("sync_standby") or "").split(",")))

    def status(self, member: Container) -> dict:
        url = f"https://{member.address}:8008/patroni"
        return json.loads(member.run(f"curl -s -m 5 --cacert /etc/colonnade/tls/postgres/ca.crt {url} || echo {{}}"))

    def is_primary(self, member: Container) -> bool:
        return "location" in self.status(member).get("xlog", {})

    def await_primary(self, *among: Container) -> Container:
        until(lambda: any(map(self.is_primary, among)), f"none of {[m.name for m in among]} is promoted", 90)
        return next(filter(self.is_primary, among))

    def await_whole(self, synchronous: int | None = None) -> tuple[Container, ...]:
        """Return the primary, the synchronous replicas and the others, once all stream."""
        primary = self.await_primary(*self.members.values())
        replicas = [member for member in self.members.values() if member != primary]
        streaming = (
            "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND length(application_name) = 1"
        )
        until(lambda: primary.sql(streaming) == str(len(replicas)), "a replica does not stream", 120)
        wanted = len(replicas) if synchronous is None else synchronous
        if replicas:
            until(lambda: (sync := self.sync())[0] == primary.name and len(sync[1]) == wanted, "/sync is not whole", 60)
        return primary, *sorted(replicas, key=lambda member: member.name not in self.sync()[1])

    def start(self, member: Container) -> None:
        member.start("patroni", f"{AS_POSTGRES} /usr/local/bin/patroni {FOLDER}")

    def crash(self, member: Container) -> None:
        """Kill Patroni and PostgreSQL, and end their lease."""
        postmaster = f"$(head -n 1 {DATA}/postmaster.pid)"
        member.run(f"kill -KILL $(cat /run/patroni.pid) {postmaster} $(pgrep -P {postmaster}) || true")
        for entry in json.loads(self.etcd(f"get -w json /service/shop/members/{member.name}")).get("kvs", ()):
            self.etcd(f"lease revoke {entry['lease']:x}")

    def patronictl(self, member: Container, words: str) -> str:
        return member.run(f"patronictl -c {CONFIG} {words} 2>&1 || true")


@contextmanager
def database(root: Path, folder: Path, names: str = "abc", spec: str = "") -> Iterator[Database]:
    """`names`: the database servers."""
    with containers(root, designed_site(folder, names, spec)) as servers:
        members = {name: servers[name] for name in names}
        running = Database(members)
        peers = ",".join(f"{name}=https://{member.address}:2380" for name, member in servers.items())
        for member in servers.values():
            member.run("sed -i 's|,https://127.0.0.1:2379||; /METRICS/d' /etc/default/etcd")
            member.start("etcd", f"sh -c 'set -a; . /etc/default/etcd; exec {ETCD} --initial-cluster={peers}'")
        for member in members.values():
            _prepare(member)
            running.start(member)
        try:
            yield running
        finally:
            # pytest shows it after a failure.
            for name, member in members.items():
                lines = [line[:220] for line in member.log("patroni").splitlines() if not ROUTINE.search(line)]
                print(f"--- {name}", *lines[-50:], member.log("corruption"), member.log("heal")[-2000:], sep="\n")


def _prepare(member: Container) -> None:
    """Only one of the servers could listen on 127.0.0.1, and none has an archive."""
    member.run(
        f"""sed -i 's|,127.0.0.1:5432|:5432|; s|archive_command:.*|archive_command: /bin/true|' {CONFIG}
        ln -s {CONFIG} {FOLDER}/config.yml
        ln -s {BAR_FILE} {FOLDER}/reset.yml
        install -d -o postgres /run/postgresql"""
    )
    member.write("/usr/local/bin/patroni", PATRONI)
    for name, script in STAND_INS.items():
        member.write(f"/usr/local/bin/{name}", f"#!/bin/sh\n{script}\n")
