"""What the tests of this folder do to their site."""

from __future__ import annotations

from tests.lab.bench import bench, done
from tests.lab.database import PATRONICTL
from tests.lab.sites import LabSite
from tests.lab.waiting import until

MEMBERS = "/etc/colonnade/etcd/ask https://127.0.0.1:2379 member list"
SLOTS = "runuser -u postgres -- psql -AtXc 'SELECT count(*) FROM pg_replication_slots'"


def scaled(site: LabSite, *words: str) -> str:
    return site.run("scale", *words, "-e", "lab", "--yes").stderr


def on(site: LabSite, server: str, command: str) -> str:
    async def asked() -> str:
        async with bench(site) as own:
            return await own.run(server, command)

    return done(asked())


def make_primary(site: LabSite, server: str) -> None:
    primary = site.await_verdict()["primary"]["patroni"]
    if primary != server:
        on(site, primary, f"{PATRONICTL} switchover --force --leader {primary} --candidate {server}")
    until(lambda: site.await_verdict()["primary"]["patroni"] == server, f"{server} did not become the primary")
