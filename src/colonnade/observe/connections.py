"""Sums up what the connections to PostgreSQL do now. `top` shows that, and `status` finds causes in it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from colonnade.model.site import Site


@dataclass(frozen=True, slots=True)
class Connection:
    server: str
    is_on_replica: bool
    database: str
    pid: int
    role: str
    limit: int
    """Of the role's connections; -1 for none."""
    unit: str
    """The client's `application_name`, or else the name in its certificate."""
    state: str
    seconds: float
    """In this state."""
    query: str
    waits_for: Sequence[int]
    """The processes that are ahead of it for a lock."""
    awaits_replica: bool = False
    """Its commit waits for a replica. Ending the connection would make that commit visible."""


@dataclass(frozen=True, slots=True)
class Usage:
    """The connections of one role on one server."""

    server: str
    role: str
    used: int
    idle: int
    limit: int
    units: dict[str, int]
    """The unit with the most connections is the first."""


def running(connections: Iterable[Connection]) -> list[Connection]:
    """Returns the connections in a query or a transaction that wait for no lock, the longest first."""
    busy = [connection for connection in connections if connection.state != "idle" and not connection.waits_for]
    return sorted(busy, key=lambda connection: connection.seconds, reverse=True)


def usages(connections: Iterable[Connection]) -> list[Usage]:
    """Returns the usage of each role that has a limit, the fullest first."""
    groups: dict[tuple[str, str, int], list[Connection]] = {}
    for connection in connections:
        if connection.limit > 0:
            groups.setdefault((connection.server, connection.role, connection.limit), []).append(connection)
    rows = []
    for (server, role, limit), group in groups.items():
        units = Counter(connection.unit or "unnamed" for connection in group)
        idle = sum(connection.state == "idle" for connection in group)
        rows.append(Usage(server, role, len(group), idle, limit, dict(units.most_common())))
    return sorted(rows, key=lambda usage: usage.used / usage.limit, reverse=True)


def lock_holder(connections: Sequence[Connection], seconds: float = 0) -> Connection | None:
    """Returns the connection at the head of the longest queue in which a query has waited for so many seconds."""
    by_pid = {(connection.server, connection.pid): connection for connection in connections}
    queues: Counter[tuple[str, int]] = Counter()
    for waiter in connections:
        if not waiter.waits_for or waiter.seconds < seconds:
            continue
        # In a deadlock the queue has no head.
        ahead, passed = (waiter.server, waiter.pid), set()
        while ahead in by_pid and by_pid[ahead].waits_for and ahead not in passed:
            passed.add(ahead)
            ahead = waiter.server, by_pid[ahead].waits_for[0]
        if ahead in by_pid and ahead not in passed:
            queues[ahead] += 1
    return by_pid[queues.most_common(1)[0][0]] if queues else None


def command_to_end(site: Site, connection: Connection) -> str:
    """Returns the command that closes a connection, and rolls its transaction back."""
    if connection.awaits_replica:
        return "wait until a replica has confirmed its commit"
    statement = f"-c 'SELECT pg_terminate_backend({connection.pid})'"
    if connection.is_on_replica:
        # `psql --replica` may choose another replica.
        return f"on {connection.server}, runuser -u postgres -- psql {statement}"
    app = next((app for app in site.apps if app.name == connection.database), site.apps[0])
    option = f" --app {app.spec_name}" if len(site.apps) > 1 else ""
    return f"colonnade psql{option} --admin -- {statement}"
