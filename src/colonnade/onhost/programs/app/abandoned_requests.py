"""Ends the queries of requests whose visitors have had no answer within `timeout`. See docs/design/hung-work.md.

Only an app server can see such a request. Without one, a worker's long query belongs to a thread, and goes on.
"""

from __future__ import annotations

import time
from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

from colonnade.onhost.lib.postgres_client import Client, NoAnswer
from colonnade.onhost.lib.systemd import warn
from colonnade.onhost.programs.app.watched_worker import Worker
from colonnade.onhost.programs.databases.app_connections import end_connection, open_client, read_connections
from colonnade.onhost.programs.databases.long_work import describe_end, is_runaway

# Seconds.
INTERVAL = 2
LAST_SECONDS = INTERVAL + 0.5
"""A request that is seen so shortly before `timeout` counts as late: a worker may drop it when its visitor leaves."""
SPARE = 10
"""For a database server that answers late."""


class Waiting(NamedTuple):
    """A request without an answer."""

    began: float
    name: str = ""
    """Its method and path, if the worker has a scoreboard."""
    client: str = ""
    """Otherwise the address and port of its connection."""


def update_late(late: Iterable[Waiting], waiting: Iterable[Waiting], now: float, timeout: int) -> list[Waiting]:
    """Returns the requests that have waited until about `timeout`, while a query of theirs can still become overdue."""
    youngest = timeout - min(LAST_SECONDS, timeout / 2)
    oldest = 2 * timeout + SPARE
    # Each look at a connection gives a slightly different beginning.
    by_identity = {}
    for request in (*late, *waiting):
        if youngest <= now - request.began <= oldest:
            by_identity[request.client or request] = request
    return list(by_identity.values())


def find_abandoned(late: Iterable[Waiting], clients: Collection[str], now: float, timeout: int) -> list[Waiting]:
    """Returns the late requests whose visitors are gone. A connection that is still open is a WebSocket or a stream."""
    return [request for request in late if now - request.began > timeout and request.client not in clients]


def read_waiting(worker: Worker) -> tuple[list[Waiting], Collection[str]]:
    """Returns a worker's requests without an answer. Without a scoreboard, it also returns all its clients."""
    if scoreboard := worker.scoreboard():
        requests = [request for request in scoreboard.requests() if not request.may_take_long]
        return [Waiting(request.began, request.name) for request in requests], ()
    now = time.monotonic()
    waits = worker.waits()
    return [Waiting(now - seconds, client=client) for client, seconds in waits.items() if seconds], waits.keys()


class AbandonedRequests:
    """The watch of one app's workers. It logs in to PostgreSQL only while a request is abandoned."""

    def __init__(self, workers: Sequence[Worker], timeout: int, logins: Sequence[dict[str, str]]) -> None:
        self.workers = workers
        self.timeout = timeout
        self.logins = logins
        self.late: dict[str, list[Waiting]] = {worker.unit: [] for worker in workers}
        self.errors: dict[int, str] = {}

    def run(self) -> None:
        while True:
            time.sleep(INTERVAL)
            self.look()

    def look(self) -> None:
        """Ends the runaway queries of abandoned requests, through each database login. Logs an error only once."""
        abandoned = [(worker, request) for worker in self.workers for request in self._abandoned_in(worker)]
        if not abandoned:
            return
        for index, login in enumerate(self.logins):
            try:
                with open_client(login) as database:
                    self._end_runaways(database, abandoned)
                self.errors.pop(index, None)
            except NoAnswer as error:
                if str(error) != self.errors.get(index):
                    warn(f"cannot look for the queries of abandoned requests: {error}")
                self.errors[index] = str(error)

    def _abandoned_in(self, worker: Worker) -> list[Waiting]:
        """Returns the worker's abandoned requests, and updates the record of its late requests."""
        try:
            waiting, clients = read_waiting(worker)
        except (OSError, ValueError, KeyError):
            # The worker's slot is unused, or a deploy is removing its files.
            return []
        now = time.monotonic()
        self.late[worker.unit] = update_late(self.late[worker.unit], waiting, now, self.timeout)
        return find_abandoned(self.late[worker.unit], clients, now, self.timeout)

    def _end_runaways(self, database: Client, abandoned: Sequence[tuple[Worker, Waiting]]) -> None:
        """Ends each runaway connection of an abandoned request, and logs the reason for its worker."""
        connections = read_connections(database, self.workers[0].app, self.timeout)
        # Later than PostgreSQL's look, so that no query seems to be older than its request.
        now = time.monotonic()
        # The latest request that began before a query is most likely the query's own.
        latest_first = sorted(abandoned, key=lambda pair: -pair[1].began)
        for connection in connections:
            for worker, request in latest_first:
                if is_runaway(connection, worker.name, now - request.began, self.timeout):
                    if end_connection(database, connection):
                        worker.log(describe_end(connection, _reason(request)))
                    break


def _reason(request: Waiting) -> str:
    name = f" {request.name}" if request.name else ""
    return f"its request{name} has outlasted timeout, and the visitor is gone"
