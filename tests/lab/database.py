"""PostgreSQL on single servers of a lab site, and ways to keep WAL from them."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from colonnade.components.shared.postgres.clients import PORTS, Client
from colonnade.model.site import Role
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.postgres_paths import DATA

PATRONICTL = "patronictl -c /etc/patroni/config.yml"
PROGRESS = r"copies the database: [\d,]+ MB of [\d,]+ MB, \d+ (s|min) left"
LOCAL = "SET synchronous_commit = local"


def sql(site: LabSite, server: str, *queries: str) -> str:
    options = " ".join(f"-c {shlex.quote(query)}" for query in queries)
    return on(site, server, f"cd / && runuser -u postgres -- psql -AtqX -v ON_ERROR_STOP=1 {options}").strip()


def psql(site: LabSite, database: str, client: Client = Client.POOLS) -> str:
    """The command with which the app `web` would log in on an app server."""
    login = site.session.known_design().layout.vault.login("web", "postgres/app/web")
    return f"PGPASSWORD={login.password} psql -AtqX -h 127.0.0.1 -p {PORTS[client]} -U {login.user} {database}"


def roles(site: LabSite) -> tuple[str, ...]:
    """The primary, then the replicas."""
    primary = site.primary("patroni")
    return primary, *(server.name for server in site.session.site.with_role(Role.DB) if server.name != primary)


def is_primary(site: LabSite, server: str) -> bool:
    """Asks only this server, so it answers at once while another server is lost."""
    return on(site, server, f"test -e {DATA}/standby.signal || echo primary").strip() == "primary"


def rows(name: str, megabytes: int) -> str:
    return f"CREATE TABLE {name} AS SELECT repeat(md5(i::text), 30) FROM generate_series(1, {megabytes * 1000}) AS i"  # noqa: S608


def journal(site: LabSite, server: str, unit: str, since: float) -> str:
    return on(site, server, f"journalctl --namespace='*' -q -u {unit} -o short-unix --since=@{since:.0f}")


def limit_wal(site: LabSite, server: str, rule: str = "drop") -> None:
    """Until `lift_limit`, or a reboot."""
    chain = f"{{ type filter hook input priority -310; tcp sport 5432 {rule}; }}"
    on(site, server, f"nft 'add table inet test; add chain inet test input {chain}'")


def lift_limit(site: LabSite, server: str) -> None:
    on(site, server, "nft 'add table inet test; delete table inet test'")


@contextmanager
def limited(site: LabSite, *servers: str, rule: str = "drop") -> Iterator[None]:
    try:
        for server in servers:
            limit_wal(site, server, rule)
        yield
    finally:
        for server in servers:
            lift_limit(site, server)


@contextmanager
def slow_copies(site: LabSite, primary: str, others: Iterable[str], seconds: int) -> Iterator[None]:
    """A copy of the database crawls for longer than this, to every server but the others, also after its reboot."""
    spared = ", ".join(site.address_of(server) for server in (primary, *others))
    rule = f"tcp sport 5432 ip daddr != {{ 127.0.0.1, {spared} }} limit rate over 300 kbytes/second drop"
    chain = f"{{ type filter hook output priority 0; {rule}; }}"
    is_copied = "runuser -u postgres -- psql -AtXc 'TABLE pg_stat_progress_basebackup' | grep -q streaming"
    lift = f"until {is_copied}; do sleep 2; done; sleep {seconds + 15}; nft delete table inet test"
    sql(site, primary, "DROP TABLE IF EXISTS large", rows("large", seconds // 3))
    on(site, primary, f"nft 'add table inet test; add chain inet test output {chain}'")
    on(site, primary, f"systemd-run --collect --unit=test-lift sh -c {shlex.quote(lift)}")
    try:
        yield
    finally:
        if primary in site.session.site.by_name:
            on(site, primary, "systemctl stop test-lift || true")
            lift_limit(site, primary)
    sql(site, site.primary("patroni"), "DROP TABLE large")
