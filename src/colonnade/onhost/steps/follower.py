"""Asks the PostgreSQL that replays the partner's archive how far it is."""

from __future__ import annotations

import os
import subprocess
from typing import TypedDict

from colonnade.onhost.lib import postgres
from colonnade.onhost.lib.commands import output
from colonnade.onhost.lib.standby_paths import FOLLOWER_SOCKETS
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.lib.wal import parse_history, parse_position, timeline_of
from colonnade.onhost.steps.release_state import text

SECONDS = 5
HEARTBEAT = "colonnade_heartbeat"
"""A table in the database `postgres`. The serving site's primary updates its only row."""
QUESTIONS = (
    "SELECT 'commit', extract(epoch FROM pg_last_xact_replay_timestamp())",
    "SELECT 'pause', pg_get_wal_replay_pause_state()",
    "SELECT 'startup', wait_event FROM pg_stat_activity WHERE backend_type = 'startup'",
    f"SELECT 'heartbeat', extract(epoch FROM written), site, spec FROM {HEARTBEAT}",  # noqa: S608
)
# Any signal ends PostgreSQL's pause between two looks at the archive.
WAKE = "SELECT 'woken', pg_reload_conf()"


class Follower(TypedDict):
    system: str
    """The system identifier of its database. A restore of the partner can begin a database with another one."""
    timeline: int
    position: int
    """Bytes of WAL that are replayed."""
    replayed: float
    """Unix time of the last replayed commit, or 0."""
    site: str
    spec: str
    """Who wrote the last heartbeat, and the digest of that site's spec and secrets. Empty without a heartbeat."""
    is_idle: bool
    """It has replayed all the WAL that it could get."""
    is_paused: bool
    """The WAL demands a higher limit, such as max_connections, than it was started with."""
    has_diverged: bool
    """A restore or a failover of the partner has undone commits that are replayed here."""


def read_follower(programs: str, data: str, wake: bool = False) -> Follower | None:
    """Returns None while the follower does not answer. With `wake`, the follower looks for more WAL at once."""
    rows = psql(programs, FOLLOWER_SOCKETS, "dbname=postgres", *QUESTIONS, *([WAKE] if wake else []))
    system = psql(programs, FOLLOWER_SOCKETS, "replication=true user=replicator", "IDENTIFY_SYSTEM")
    answers = {row[0]: row[1:] for row in rows}
    if not system or "pause" not in answers:
        return None
    timeline, position = int(system[0][1]), parse_position(system[0][2])
    written, site, spec = answers.get("heartbeat", ("0", "", ""))
    return {
        "system": system[0][0],
        "timeline": timeline,
        "position": position,
        # After a restart, PostgreSQL knows no last commit until it has replayed another.
        "replayed": max(float(answers["commit"][0] or 0), float(written)),
        "site": site,
        "spec": spec,
        "is_idle": answers.get("startup") == ["RecoveryRetrieveRetryInterval"],
        "is_paused": answers["pause"] != ["not paused"],
        "has_diverged": has_diverged(timeline, position, _later_history(data, timeline)),
    }


def read_live_releases(programs: str) -> dict[str, tuple[str, float]]:
    """Returns for each app the release that the partner has last noted as live, and the Unix time of that note."""
    query = "SELECT app, live, extract(epoch FROM noted) FROM colonnade_live_releases"
    return {
        app: (live, float(noted)) for app, live, noted in psql(programs, FOLLOWER_SOCKETS, "dbname=postgres", query)
    }


def has_diverged(timeline: int, position: int, history: str) -> bool:
    """Returns whether the history file of a later timeline leaves out WAL that is replayed."""
    forks = parse_history(history)
    return bool(forks) and forks.get(timeline, 0) < position


def _later_history(data: str, timeline: int) -> str:
    """Returns the history of the newest later timeline. PostgreSQL keeps each history that it finds in the archive."""
    newest = max((name for name in os.listdir(f"{data}/pg_wal") if name.endswith(".history")), default="")
    return text(f"{data}/pg_wal/{newest}") if newest and timeline_of(newest) > timeline else ""


def psql(programs: str, sockets: str, connection: str, *statements: str) -> list[list[str]]:
    """Returns the rows of the statements that have succeeded. `programs` is PostgreSQL's folder of them."""
    commands = (f"--command={statement}" for statement in statements)
    words = [*AS_POSTGRES, *postgres.psql(*commands, sockets=sockets, database=connection, program=f"{programs}/psql")]
    try:
        rows = output(*words, check=False, stderr=subprocess.DEVNULL, timeout=SECONDS, cwd="/")
    except subprocess.TimeoutExpired:
        return []
    return [line.split("|") for line in rows.splitlines()]
