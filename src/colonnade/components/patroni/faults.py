"""The faults of the database: of PostgreSQL, and of Patroni, which supervises it."""

from __future__ import annotations

import shlex
from collections.abc import Iterable
from dataclasses import replace

from colonnade.components.shared.daemon_faults import Daemon, frozen, killed, slowed, starved, stopped
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.components.shared.postgres.paths import AS_POSTGRES, SOCKETS
from colonnade.model.fault import Fault
from colonnade.model.layout import Layout
from colonnade.model.site import Role, Server
from colonnade.onhost.lib.transient_units import unit_prefix

UNIT = "patroni.service"
CHILDREN = "$(cat /proc/$p/task/$p/children)"
# From nothing to 2.9 s each time, and a tenth of a second in between. systemd makes one $ of two.
STALLER = "colonnade-drill-stall-disk"
REMOVER = "colonnade-drill-remove-wal"
STALLS = "while :; do fsfreeze -f $0; sleep $$((RANDOM % 3)).$$((RANDOM % 10)); fsfreeze -u $0; sleep 0.1; done"


def faults(layout: Layout, server: Server) -> Iterable[Fault]:
    """Yields the faults of PostgreSQL, Patroni, the data disk and replication."""
    # Without a second copy of each commit a killed primary may lose what it acknowledged.
    durable = layout.site.option(PatroniOptions).durability != "none"
    yield from postgresql(Daemon("patroni", UNIT, server.name), layout.postgres.data, durable)
    yield from patroni(Daemon("patroni", UNIT, server.name, "-patroni"))
    yield stalled_disk(server, layout.postgres.data)
    if len(layout.with_role(Role.DB)) > 1:
        yield throttled(server)
        yield removed_wal(server)


def postgresql(daemon: Daemon, data: str, durable: bool) -> Iterable[Fault]:
    """Yields PostgreSQL's faults: killed, frozen, stopped, short of memory and slow."""
    # systemd counts Patroni as the unit's main process; the postmaster is one among the others.
    postmaster = f"p=$(head -n 1 {data}/postmaster.pid)"
    runs = f"{{ {postmaster} && kill -0 $p; }} 2>/dev/null || {{ echo PostgreSQL does not run; false; }}"
    server = daemon.server
    first = "SIGKILL to PostgreSQL's first process, the postmaster"
    yield Fault("patroni", "kill", server, first, f"{postmaster}; kill -KILL $p", daemon.start, runs, safe=durable)
    every = "SIGKILL to every process of PostgreSQL at once"
    at_once = f"{postmaster}; kill -STOP $p; kill -KILL {CHILDREN} $p"
    yield Fault("patroni", "kill-all", server, every, at_once, daemon.start, runs, safe=durable)
    # Patroni goes on renewing its lease: with the primary the whole site stalls, not one server's part.
    frozen_text = "SIGSTOP to every process of PostgreSQL, while Patroni runs on"
    freeze = f"{postmaster}; kill -STOP $p; kill -STOP {CHILDREN}"
    yield Fault("patroni", "freeze", server, frozen_text, freeze, daemon.resume, runs)
    yield replace(stopped(daemon), text="Patroni and PostgreSQL are stopped, as by hand")
    yield starved(daemon)
    yield replace(slowed(daemon), safe=False)


def patroni(daemon: Daemon) -> Iterable[Fault]:
    """Yields the faults that hit Patroni while PostgreSQL keeps running.

    A primary whose Patroni hangs keeps its role after its lease has ended.
    """
    main = "the main process of Patroni, while PostgreSQL runs on"
    yield replace(killed(daemon), text=f"SIGKILL to {main}")
    stop = f"systemctl kill -s STOP --kill-whom=main {UNIT}"
    yield replace(frozen(daemon, safe=False), text=f"SIGSTOP to {main}", inject=stop)


def stalled_disk(server: Server, data: str) -> Fault:
    """Returns the fault that stalls writes to the data disk, like a disk with errors or an overloaded network disk."""
    mount = f"$(findmnt -n -o TARGET -T {data})"
    has_own_disk = (
        f"[ $(findmnt -n -o FSTYPE -T {data}) != overlay ] || "
        "{ echo 'its disk is that of the computer it runs on'; false; }"
    )
    return Fault(
        "patroni",
        "stall-disk",
        server.name,
        "the disk of its data stalls writes for up to three seconds at a time",
        inject=f"{unit_prefix(STALLER)} /bin/bash -c '{STALLS}' {mount}",
        undo=f"systemctl stop {STALLER} 2>/dev/null; fsfreeze -u {mount} 2>/dev/null || true",
        needs=has_own_disk,
    )


def throttled(server: Server) -> Fault:
    """Returns the fault that limits incoming WAL to 2 MB a second, as when a bulk write is faster than the network."""
    table = "inet colonnade_drill_throttle"
    chain = "{ type filter hook input priority -310; tcp sport 5432 limit rate over 2 mbytes/second drop; }"
    inject = f"nft 'add table {table}; add chain {table} input {chain}'"
    undo = f"nft 'add table {table}; delete table {table}'"
    return Fault("patroni", "throttle", server.name, "it receives 2 MB of WAL a second", inject, undo)


def removed_wal(server: Server) -> Fault:
    """Returns the fault that makes a primary keep no WAL for an absent replica, as after a whole night."""
    limits = {"wal_keep_size": "0", "max_slot_wal_keep_size": "'48MB'"}

    def psql(*queries: str) -> str:
        return f"{AS_POSTGRES} psql -qAtX -h {SOCKETS} " + " ".join(f'-c "{query}"' for query in queries)

    reload = "SELECT pg_reload_conf()"
    inject = psql(*(f"ALTER SYSTEM SET {name} = {value}" for name, value in limits.items()), reload)
    # The other replica keeps up, and the archive has each segment before the next checkpoint.
    switch = psql("SELECT pg_switch_wal(), pg_sleep(3)", "CHECKPOINT")
    loop = f"{unit_prefix(REMOVER)} /bin/sh -c {shlex.quote(f'while :; do {switch}; done')}"
    undo = f"systemctl stop {REMOVER} 2>/dev/null; {psql(*(f'ALTER SYSTEM RESET {name}' for name in limits), reload)}"
    return Fault(
        "patroni", "remove-wal", server.name, "it removes WAL that a replica lacks", f"{inject} && {loop}", undo
    )


def switchover(config: str, site: str, server: Server, is_primary: str) -> Fault:
    """Returns a planned switchover as a fault, so that a drill measures it like one."""
    return Fault(
        "patroni",
        "switchover",
        server.name,
        "a planned switchover of the primary",
        inject=f"patronictl -c {config} switchover {site} --force --leader {server.name}",
        undo="true",
        needs=f"{is_primary} >/dev/null || {{ echo it is not the primary; false; }}",
        safe=True,
    )
