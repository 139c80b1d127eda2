"""PostgreSQL on single servers of a lab site, and ways to keep WAL from them."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from contextlib import contextmanager

from colonnade.model.site import Role
from tests.lab.machines import on
from tests.lab.sites import LabSite

PATRONICTL = "patronictl -c /etc/patroni/config.yml"
LOCAL = "SET synchronous_commit = local"


def sql(site: LabSite, server: str, *queries: str) -> str:
    options = " ".join(f"-c {shlex.quote(query)}" for query in queries)
    return on(site, server, f"cd / && runuser -u postgres -- psql -AtqX -v ON_ERROR_STOP=1 {options}").strip()


def roles(site: LabSite) -> tuple[str, ...]:
    """The primary, then the replicas."""
    primary = site.primary("patroni")
    return primary, *(server.name for server in site.session.site.with_role(Role.DB) if server.name != primary)


def rows(name: str, megabytes: int) -> str:
    return f"CREATE TABLE {name} AS SELECT repeat(md5(i::text), 30) FROM generate_series(1, {megabytes * 1000}) AS i"  # noqa: S608


def journal(site: LabSite, server: str, unit: str, since: float) -> str:
    return on(site, server, f"journalctl -q -u {unit} -o short-unix --since=@{since:.0f}")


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
