"""Replaces the hung workers of this server, one of each app at a time. See docs/design/overload.md.

A worker is hung if it answers nothing for the app's `timeout`. With `limit_requests`, a Python worker is also replaced
if it keeps requests whose visitors have had their 504.
"""

from __future__ import annotations

import csv
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import TypedDict

from colonnade.onhost.lib.haproxy import ask_haproxy
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.systemd import warn
from colonnade.onhost.programs.app.read_scoreboard import Request, Scoreboard
from colonnade.onhost.programs.app.watch_processes import watch_processes
from colonnade.onhost.programs.app.watched_worker import Worker, has_worked

# All in seconds.
INTERVAL = 5
SHORTEST_SILENCE = 30
SECOND_CHECK = 10
LONGEST_BUSY = 600
"""A worker may send the pings of its WebSockets while all its requests hang."""
CATCH_UP = 30
"""After a failover."""
GRACE = 5
"""After `timeout`. By then a request that waited for the database has lost its query."""
LEAVE_ROTATION = 4
QUIET = 2
TURN = 20

LOGGED_PATHS = 3
KEPT_TIMEOUTS = 5
"""A worker may keep a few overdue requests for so many times the app's `timeout`."""


class AppSettings(TypedDict):
    name: str
    folder: str
    instances: list[str]
    health_request: str
    timeout: int
    start: int
    drain: int
    most_overdue: int | None
    """So many overdue requests make a worker stuck. None for an app without `limit_requests`."""
    is_only_worker: bool
    """Of the whole site."""
    turn: int
    turns: int
    """Servers with one worker each take turns by the clock."""


class Settings(TypedDict):
    address: str
    proxy_socket: str
    apps: list[AppSettings]
    process_apps: list[str]
    """The apps with a process that has `health` or `restart_after_failover`."""


def main() -> None:
    settings: Settings = read_settings()
    for app in settings["apps"]:
        replacing = threading.Lock()
        for instance in app["instances"]:
            worker = Worker(app["name"], instance, app["folder"], settings["address"], app["health_request"])
            watch = Watch(app, worker, replacing, partial(is_failing_over, settings["proxy_socket"]))
            threading.Thread(target=watch.run).start()
    for name in settings["process_apps"]:
        threading.Thread(target=watch_processes, args=(name, settings["proxy_socket"])).start()


def is_failing_over(proxy_socket: str) -> bool:
    """Returns whether the local proxy holds queries, or has just done so. A new worker would wait too."""
    try:
        rows = csv.DictReader(ask_haproxy(proxy_socket, "show stat -1 2 -1").splitlines())
    except OSError:
        return True
    primaries = [row for row in rows if row["# pxname"] == "primary"]
    return any(row["status"] != "UP" or int(row["lastchg"]) < CATCH_UP for row in primaries)


def is_overdue(app: AppSettings, request: Request, now: float) -> bool:
    return not request.may_take_long and now - request.began > app["timeout"] + GRACE


def is_stuck(app: AppSettings, overdue: Sequence[Request], now: float) -> bool:
    """Returns whether a worker that still answers should be replaced. `overdue` has the oldest request first."""
    if app["most_overdue"] is None or not overdue:
        return False
    is_old = now - overdue[0].began > KEPT_TIMEOUTS * app["timeout"]
    return len(overdue) >= app["most_overdue"] or (is_old and not app["is_only_worker"])


@dataclass
class Watch:
    """Of one worker."""

    app: AppSettings
    worker: Worker
    replacing: threading.Lock
    is_failing_over: Callable[[], bool]
    answered: float = field(default_factory=time.monotonic)
    vain_restarts: int = 0
    logged: set[Request] = field(default_factory=set)

    def run(self) -> None:
        while True:
            time.sleep(INTERVAL)
            try:
                self.look()
            except (OSError, ValueError, KeyError) as error:
                # A deploy removes a worker's files at any moment.
                if self.worker.is_live():
                    warn(f"cannot watch {self.worker.unit}: {error!r}")

    def look(self) -> None:
        silence = max(self.app["timeout"], SHORTEST_SILENCE)
        if not self.worker.is_live():
            self.answered, self.vain_restarts = time.monotonic(), 0
            return
        status = self.worker.health(silence - SECOND_CHECK)
        if status is None:
            self._replace_if_hung(silence)
        elif status:
            self.answered, self.vain_restarts = time.monotonic(), 0
            self._replace_if_stuck()

    def _replace_if_hung(self, silence: int) -> None:
        with self.replacing:
            before = self.worker.traffic()
            if self.worker.health(SECOND_CHECK) is not None:
                return
            if has_worked(before, self.worker.traffic()) and time.monotonic() - self.answered < LONGEST_BUSY:
                return
            # A worker that is only slow to start gets twice the time with each attempt.
            if not self._may_restart(max(self.app["start"], silence) << min(self.vain_restarts, 5)):
                return
            self.worker.log(f"the worker has not answered for {silence} s, and is restarted")
            if scoreboard := self.worker.scoreboard():
                self._log_requests(scoreboard, scoreboard.requests())
            self.worker.kill()
            self.vain_restarts += 1
            self._await_successor()

    def _replace_if_stuck(self) -> None:
        scoreboard = self.worker.scoreboard()
        if not scoreboard:
            return
        overdue = self._overdue(scoreboard)
        if new_requests := sorted(set(overdue) - self.logged):
            self._log_requests(scoreboard, new_requests)
        self.logged = set(overdue)
        if not overdue or time.time() // TURN % self.app["turns"] != self.app["turn"]:
            return
        with self.replacing:
            if is_stuck(self.app, self._overdue(scoreboard), time.monotonic()) and self._may_restart(0):
                self.worker.log("the worker is restarted, because requests in it have outlasted timeout")
                self._restart_gracefully(scoreboard)
                self._await_successor()

    def _may_restart(self, least_uptime: float) -> bool:
        return self.worker.is_live() and self.worker.uptime() > least_uptime and not self.is_failing_over()

    def _overdue(self, scoreboard: Scoreboard) -> list[Request]:
        return [request for request in scoreboard.requests() if is_overdue(self.app, request, time.monotonic())]

    def _log_requests(self, scoreboard: Scoreboard, requests: Sequence[Request]) -> None:
        """Logs the oldest request of a few paths, each with its stack."""
        oldest = {request.name: request for request in reversed(requests)}
        for request in sorted(oldest.values())[:LOGGED_PATHS]:
            self.worker.log(f"{request.name} has run for {time.monotonic() - request.began:.0f} s")
            if request.thread:
                _print_stack(scoreboard, request.thread)
        if not any(request.thread for request in requests):
            _print_stack(scoreboard, 0)

    def _restart_gracefully(self, scoreboard: Scoreboard) -> None:
        """Takes the worker out of rotation, and ends it when only the pages that hang are left in it."""
        hanging = {request.name for request in self._overdue(scoreboard)}
        scoreboard.fail_health_checks(LEAVE_ROTATION + self.app["drain"])
        time.sleep(LEAVE_ROTATION)
        self.worker.begin_restart()
        deadline = time.monotonic() + self.app["drain"]
        while scoreboard.is_current() and time.monotonic() < deadline:
            before = self.worker.traffic()
            time.sleep(QUIET)
            has_requests = any(request.name not in hanging for request in scoreboard.requests())
            is_needed = has_requests or has_worked(before, self.worker.traffic())
            # The site has no other worker while the only worker stops.
            if scoreboard.is_current() and (self.app["is_only_worker"] or not is_needed):
                self.worker.kill()
                return

    def _await_successor(self) -> None:
        """Waits until the new worker answers, and the proxies have noticed."""
        deadline = time.monotonic() + self.app["start"]
        while not self.worker.health(QUIET) and time.monotonic() < deadline:
            time.sleep(1)
        time.sleep(QUIET)
        self.answered = time.monotonic()


def _print_stack(scoreboard: Scoreboard, thread: int) -> None:
    scoreboard.print_stack(thread)
    # Python prints one stack at a time, and drops a signal that comes meanwhile.
    time.sleep(0.5)
