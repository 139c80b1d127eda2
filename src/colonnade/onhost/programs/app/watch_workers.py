"""Replaces the hung workers of this server, one of each app at a time. See docs/design/hung-work.md.

This module has the clock, the probes and the actions. worker_verdict.py decides.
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
from colonnade.onhost.lib.polling import wait_until
from colonnade.onhost.lib.systemd import warn
from colonnade.onhost.lib.threads import start_essential_thread
from colonnade.onhost.programs.app.abandoned_requests import AbandonedRequests
from colonnade.onhost.programs.app.read_scoreboard import Request, Scoreboard
from colonnade.onhost.programs.app.watch_processes import watch_processes
from colonnade.onhost.programs.app.watched_worker import Worker, has_worked
from colonnade.onhost.programs.app.worker_verdict import (
    LEAVE_ROTATION,
    Action,
    Limits,
    Sight,
    Verdict,
    judge,
    longest_silence,
)

# All in seconds.
INTERVAL = 5
SECOND_CHECK = 10
CATCH_UP = 30
"""After a failover."""
GRACE = 5
"""After `timeout`. By then a request that waited for the database has lost its query."""
QUIET = 2

LOGGED_PATHS = 3


class AppSettings(Limits):
    name: str
    folder: str
    instances: list[str]
    health_request: str
    ends_queries: bool


class Settings(TypedDict):
    address: str
    proxy_socket: str
    apps: list[AppSettings]
    process_apps: list[str]
    """The apps with a process that has `health` or `restart_after_failover`."""
    database_logins: list[dict[str, str]]
    """One for each database server."""


def main() -> None:
    settings: Settings = read_settings()
    for app in settings["apps"]:
        watch_app(settings, app)
    for name in settings["process_apps"]:
        start_essential_thread(partial(watch_processes, name, settings["proxy_socket"]))
    threading.Event().wait()


def watch_app(settings: Settings, app: AppSettings) -> None:
    """Starts a thread to watch each worker, and one for abandoned requests if the app ends their queries."""
    replacing = threading.Lock()
    workers = []
    for instance in app["instances"]:
        worker = Worker(app["name"], instance, app["folder"], settings["address"], app["health_request"])
        workers.append(worker)
        start_essential_thread(Watch(app, worker, replacing, partial(is_failing_over, settings["proxy_socket"])).run)
    if app["ends_queries"]:
        start_essential_thread(AbandonedRequests(workers, app["timeout"], settings["database_logins"]).run)


def is_failing_over(proxy_socket: str) -> bool:
    """Returns whether the local proxy holds queries, or has just done so."""
    try:
        rows = csv.DictReader(ask_haproxy(proxy_socket, "show stat -1 2 -1").splitlines())
    except OSError:
        return True
    primaries = [row for row in rows if row["# pxname"] == "primary"]
    return any(row["status"] != "UP" or int(row["lastchg"]) < CATCH_UP for row in primaries)


@dataclass
class Watch:
    """The watch of one worker."""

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
        """Checks the health page of a live worker, and then handles its silence or its overdue requests."""
        if not self.worker.is_live():
            self._forget_silence()
            return
        status = self.worker.health(longest_silence(self.app) - SECOND_CHECK)
        if status is None:
            with self.replacing:
                self._look_at_silent_worker()
        elif status:
            self._forget_silence()
            self._look_at_requests()

    def _forget_silence(self) -> None:
        self.answered = time.monotonic()
        self.vain_restarts = 0

    def _look_at_silent_worker(self) -> None:
        """Asks the worker a second time, and goes on asking until this server's turn."""
        before = self.worker.traffic()
        patience: float = SECOND_CHECK
        while self.worker.health(patience) is None:
            serves = has_worked(before, self.worker.traffic())
            verdict = judge(self.app, self._sight()._replace(silent_for=self._silent_for(), serves=serves))
            if verdict.action is Action.KEEP:
                return
            if not verdict.delay:
                self.vain_restarts += 1
                self._replace(verdict)
                return
            patience = verdict.delay

    def _look_at_requests(self) -> None:
        """Logs newly overdue requests, and replaces the worker if the verdict says so."""
        overdue = self._overdue()
        if new_requests := sorted(set(overdue) - self.logged):
            self._log_requests(new_requests)
        self.logged = set(overdue)
        if not overdue:
            return
        with self.replacing:
            verdict = judge(self.app, self._sight()._replace(overdue=len(self._overdue())))
            if verdict.action is not Action.KEEP and not verdict.delay:
                self._replace(verdict)

    def _sight(self) -> Sight:
        uptime = self.worker.uptime() if self.worker.is_live() else 0
        return Sight(time.time(), uptime, self.is_failing_over(), vain_restarts=self.vain_restarts)

    def _silent_for(self) -> float:
        return time.monotonic() - self.answered

    def _requests(self) -> list[Request]:
        scoreboard = self.worker.scoreboard()
        return scoreboard.requests() if scoreboard else []

    def _overdue(self) -> list[Request]:
        latest = time.monotonic() - self.app["timeout"] - GRACE
        return [request for request in self._requests() if request.began < latest and not request.may_take_long]

    def _log_requests(self, requests: Sequence[Request]) -> None:
        """Logs the oldest request of a few paths, each with its stack."""
        scoreboard = self.worker.scoreboard()
        if not scoreboard:
            return
        oldest = {request.name: request for request in reversed(requests)}
        for request in sorted(oldest.values())[:LOGGED_PATHS]:
            self.worker.log(f"{request.name} has run for {time.monotonic() - request.began:.0f} s")
            if request.thread:
                _print_stack(scoreboard, request.thread)
        if not any(request.thread for request in requests):
            _print_stack(scoreboard, 0)

    def _replace(self, verdict: Verdict) -> None:
        """Kills or restarts the worker as the verdict says, and waits for its successor."""
        self.worker.log(verdict.reason)
        if verdict.action is Action.KILL:
            self._log_requests(self._requests())
            self.worker.kill()
        elif scoreboard := self.worker.scoreboard():
            self._restart_with_scoreboard(scoreboard)
        else:
            self._restart()
        self._await_successor()

    def _restart(self) -> None:
        """Asks systemd to stop the worker as a deploy would, and waits until the worker has ended."""
        pids = set(self.worker.pids())
        self.worker.begin_restart()
        wait_until(lambda: pids.isdisjoint(self.worker.pids()), self.app["drain"], QUIET)

    def _restart_with_scoreboard(self, scoreboard: Scoreboard) -> None:
        """Takes the worker out of rotation, and ends it when only the pages that hang are left in it."""
        hanging = {request.name for request in self._overdue()}
        scoreboard.fail_health_checks(LEAVE_ROTATION + self.app["drain"])
        time.sleep(LEAVE_ROTATION)
        self.worker.begin_restart()
        deadline = time.monotonic() + self.app["drain"]
        while scoreboard.is_current() and time.monotonic() < deadline:
            before = self.worker.traffic()
            time.sleep(QUIET)
            has_requests = any(request.name not in hanging for request in scoreboard.requests())
            serves = has_requests or has_worked(before, self.worker.traffic())
            if scoreboard.is_current() and not serves:
                self.worker.kill()
                return

    def _await_successor(self) -> None:
        """Waits until the new worker answers, and the proxies have noticed."""
        wait_until(lambda: self.worker.health(QUIET), self.app["start"], 1)
        time.sleep(QUIET)
        self.answered = time.monotonic()


def _print_stack(scoreboard: Scoreboard, thread: int) -> None:
    """Asks the worker to print the thread's stack, and waits half a second for it."""
    scoreboard.print_stack(thread)
    # Python prints one stack at a time, and drops a signal that comes meanwhile.
    time.sleep(0.5)
