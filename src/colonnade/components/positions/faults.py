"""The fault that makes a replica's answers stale. Every site with a replica has it, to show what its reads miss."""

from __future__ import annotations

from colonnade.model.fault import Fault
from colonnade.model.postgres import Postgres
from colonnade.model.site import Server
from colonnade.onhost.lib.transient_units import unit_prefix

DELAYER = "colonnade-drill-delay-replay"
# Each pause is longer than the one before: at first reads can wait for it, then the replica has to leave the rotation.
# systemd makes one $ of two.
PAUSES = "for pause in $$(seq 0.05 0.01 9); do kill -STOP $0; sleep $$pause; kill -CONT $0; sleep 0.02; done"


def replay_process(postgres: Postgres) -> str:
    """Return a shell expression for the id of the process that replays WAL."""
    return f"$(pgrep -P $(head -n 1 {postgres.data}/postmaster.pid) -f '^postgres: .*startup')"


def delayed_replay(postgres: Postgres, server: Server) -> Fault:
    """Returns the fault that delays a replica's replay.

    The delay is too small for `replica_lag`, which counts bytes: the replica stays healthy, and confirms commits.
    """
    # Patroni would undo pg_wal_replay_pause() and recovery_min_apply_delay.
    replay = replay_process(postgres)
    return Fault(
        "positions",
        "delay-replay",
        server.name,
        "it replays WAL later and later, from 50 ms on",
        inject=f"{unit_prefix(DELAYER)} /bin/bash -c '{PAUSES}' {replay}",
        undo=f"systemctl stop {DELAYER} 2>/dev/null; kill -CONT {replay} 2>/dev/null || true",
        needs=f'[ -n "{replay}" ] || {{ echo it is no replica; false; }}',
    )
