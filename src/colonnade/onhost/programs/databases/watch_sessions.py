"""Ends sessions in this server's PostgreSQL: overdue work, readers that pass a limit, and clients that are lost.

Each of these rules has a thread, so a rule that waits for PostgreSQL holds up no other.
"""

from __future__ import annotations

import os
import signal
import time
from typing import TypedDict

from colonnade.onhost.lib.commands import call
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.postgres import psql
from colonnade.onhost.lib.threads import start_essential_thread
from colonnade.onhost.programs.databases.lost_clients import watch_clients
from colonnade.onhost.programs.databases.watch_queries import Limits, watch_queries

# No round waits long for a lock, or at all for a replica. The next round repeats a grant that a failover has lost.
READERS_LOGIN = {
    "PGAPPNAME": "colonnade-readers",
    "PGCONNECT_TIMEOUT": "5",
    "PGOPTIONS": "-c lock_timeout=500 -c synchronous_commit=local",
}


class Settings(TypedDict):
    sockets: str
    data: str
    apps: list[Limits]
    """The apps with `limit_requests`."""
    readers: str | None
    """The SQL file of a round that keeps the readers' limits and rights."""
    silence: float | None
    """Seconds after which a client counts as lost, as for keepalives. A single server can lose no client."""


def main() -> None:
    settings: Settings = read_settings()
    if apps := settings["apps"]:
        start_essential_thread(lambda: watch_queries(settings["sockets"], apps))
    if readers := settings["readers"]:
        start_essential_thread(lambda: watch_readers(settings["sockets"], readers))
    if silence := settings["silence"]:
        start_essential_thread(lambda: watch_clients(settings["data"], silence))
    signal.pause()


def watch_readers(sockets: str, sql_file: str) -> None:
    """Runs one round after the other. psql fails while PostgreSQL does not run."""
    while True:
        time.sleep(1)
        call(*psql("-f", sql_file, sockets=sockets), check=False, env=os.environ | READERS_LOGIN)
