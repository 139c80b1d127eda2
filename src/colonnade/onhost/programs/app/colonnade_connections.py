#!/usr/bin/python3
# managed by colonnade: change colonnade.toml and apply, not this file
"""Bounds the database connections that a Django worker keeps between requests.

With CONN_MAX_AGE, each thread would keep its connection, and a worker has as many threads as its last peak needed.
Those connections would leave none for the new workers of a deploy. So a thread passes its connections on to the next
request, whichever thread runs that request.
"""

from __future__ import annotations

import os
import sys
from contextlib import suppress
from queue import Empty, Full, LifoQueue
from typing import Any

VARIABLE = "COLONNADE_KEPT_CONNECTIONS"
LAST_HOST = "/run/colonnade-endpoints"
"""Of the direct path: the local proxy."""


class IdleConnections:
    """The open connections that no request has. `connections` is django.db.connections."""

    def __init__(self, connections: Any, most: int) -> None:
        self.connections = connections
        self.by_alias: dict[str, LifoQueue[Any]] = {alias: LifoQueue(most) for alias in connections}

    def lend(self, **_: object) -> None:
        """Gives this thread an idle connection for each database to which it has none."""
        for alias, idle in self.by_alias.items():
            if idle.empty() or self.connections[alias].connection is not None:
                continue
            with suppress(Empty):
                self.connections[alias] = idle.get_nowait()
                self.connections[alias].close_if_unusable_or_obsolete()

    def take_back(self, **_: object) -> None:
        """Takes the connections that Django has left open from this thread, and closes those that are too many."""
        for alias, idle in self.by_alias.items():
            wrapper = self.connections[alias]
            # Only PostgreSQL's connections count, and a transaction stays with the code that has begun it.
            if wrapper.connection is None or wrapper.vendor != "postgresql" or wrapper.in_atomic_block:
                continue
            del self.connections[alias]
            if not wrapper.allow_thread_sharing:
                wrapper.inc_thread_sharing()
            if is_held(wrapper):
                wrapper.close()
                continue
            try:
                idle.put_nowait(wrapper)
            except Full:
                wrapper.close()


def is_held(wrapper: Any) -> bool:
    """Returns whether a connection of the direct path goes through the proxy, which has held it during a failover."""
    if not wrapper.settings_dict["HOST"].endswith(f",{LAST_HOST}"):
        return False
    return bool(wrapper.connection.closed or wrapper.connection.info.host == LAST_HOST)


def bound_kept_connections() -> None:
    """Lets the threads of a Django application share their idle connections. Call it once the application is loaded."""
    database: Any = sys.modules.get("django.db")
    if database is None or VARIABLE not in os.environ:
        return
    idle = IdleConnections(database.connections, int(os.environ[VARIABLE]))
    database.signals.request_started.connect(idle.lend, weak=False)
    database.signals.request_finished.connect(idle.take_back, weak=False)
