"""The client of Patroni: its REST API and its keys in etcd for questions, and `patronictl` for changes."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TypedDict

from colonnade.onhost.lib.etcd import Etcd, Key, is_unchanged, writing
from colonnade.onhost.lib.https import Json, fetch, trusting

# What a command, a daemon or an unreadable answer raises.
FAILURES = (subprocess.SubprocessError, OSError, ValueError)
# A key of the cluster's configuration. While it is set, the primary commits alone.
WITHOUT_REPLICA = "colonnade_without_replica"
# The file in the data folder and the keys in etcd that show a reset, and the tag of such a member with its file.
STAMP_FILE, STAMPS = "colonnade-stamp", "stamps/"
RESET_TAG, BAR_FILE = "reset", "/run/postgresql/colonnade-reset.yml"
# Exists while no member can be elected, and says why.
ELECTION_FILE = "/run/postgresql/colonnade-election"


class Paths(TypedDict):
    data: str
    sockets: str
    psql: str
    config: str
    dynamic: str
    ca: str
    etcd_ca: str
    certificate: str
    key: str


class ClusterSettings(TypedDict):
    server: str
    site: str
    url: str
    etcd: list[str]
    paths: Paths


class Cluster:
    """Patroni's cluster, as a database server reaches it."""

    def __init__(self, settings: ClusterSettings, client: type[Etcd] = Etcd) -> None:
        self.server, self.site, self.url = settings["server"], settings["site"], settings["url"]
        self.paths, self.data = settings["paths"], settings["paths"]["data"]
        self.etcd = client(settings["etcd"], self.paths["etcd_ca"], self.paths["certificate"], self.paths["key"])
        self.prefix = key_prefix(self.site)
        self.patronictl = ("patronictl", "-c", self.paths["config"])

    def ask(self, url: str, seconds: int = 5) -> Json:
        return ask_patroni(url, self.paths["ca"], seconds)

    def is_replica(self) -> bool:
        return os.path.exists(f"{self.data}/standby.signal")

    def patroni_keys(self, revision: int = 0) -> dict[str, Key]:
        """Returns Patroni's keys, now or at a revision. Returns none if etcd has compacted that revision."""
        return self.etcd.keys(self.prefix, revision)

    def replace_sync(self, value: str, sync: Key, leader: Key) -> bool:
        """Writes /sync, unless /sync or the leader key has changed since it was read."""
        name = f"{self.prefix}sync"
        conditions = [is_unchanged(name, sync.changed), is_unchanged(f"{self.prefix}leader", leader.changed)]
        return self.etcd.change_if(conditions, writing(name, value))


def ask_patroni(url: str, ca: str, seconds: int) -> Json:
    """Returns the answer of a Patroni, also if its status is 503. Raises OSError if there is no answer."""
    return fetch(url, seconds, trusting(ca))


def key_prefix(site: str) -> str:
    return f"/service/{site}/"


def is_primary(data: str) -> bool:
    """Returns whether PostgreSQL was started as a primary on this data folder. It asks no daemon."""
    return os.path.exists(f"{data}/postmaster.pid") and not os.path.exists(f"{data}/standby.signal")


@contextmanager
def exit_on_failure(program: str) -> Iterator[None]:
    """Ends the program with the reason and status 1 if a command or a daemon fails."""
    try:
        yield
    except FAILURES as error:
        sys.exit(f"{program}: {error}")
