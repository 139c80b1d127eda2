"""The workers' watch, with real application servers behind the real proxy. Signals stand in for systemd."""

import os
import re
import signal
import threading
import time
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import pytest

from colonnade.components.app.worker_watch import app_settings
from colonnade.components.app.workers import port
from colonnade.onhost.programs.app import watch_workers, worker_verdict
from colonnade.onhost.programs.app.abandoned_requests import read_waiting
from colonnade.onhost.programs.app.read_scoreboard import Scoreboard
from colonnade.onhost.programs.app.watched_worker import Worker
from tests.lua.proxy import until
from tests.lua.workers import ONE_SERVER, Visit, begun, running_worker
from tests.lua.workers import packages as packages

pytestmark = pytest.mark.lab
APPS = {
    "granian": 'wsgi = "pages_app:wsgi", limit_requests = false, health = "/"',
    "gunicorn": 'wsgi = "pages_app:wsgi", server = "gunicorn", limit_requests = false, health = "/"',
    "asgi": 'asgi = "pages_app:asgi", limit_requests = false, health = "/"',
    "uvicorn": 'asgi = "pages_app:asgi", server = "uvicorn", limit_requests = false, health = "/"',
    "single": 'wsgi = "pages_app:wsgi", concurrency = 1, limit_requests = false, health = "/"',
    "limited": 'wsgi = "pages_app:wsgi", concurrency = 4',
}
SITE = ONE_SERVER + "".join(
    f'apps.{name} = {{ path = ".", host = "{name}.example.com", {keys} }}\n' for name, keys in APPS.items()
)


class WorkerWithoutUnit(Worker):
    pid = 0
    seconds = 1000
    actions = ()
    messages = ""

    def pids(self):
        return [self.pid, *map(int, Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text().split())]

    def uptime(self):
        return self.seconds

    def begin_restart(self):
        self.actions += ("stop",)
        os.kill(self.pid, signal.SIGTERM)

    def kill(self):
        self.actions += ("kill",)
        os.killpg(self.pid, signal.SIGKILL)

    def log(self, message):
        self.messages += f"{message}\n"


@pytest.fixture(autouse=True)
def short_waits(monkeypatch):
    monkeypatch.setattr(worker_verdict, "SHORTEST_SILENCE", 3)
    for name, seconds in {"SECOND_CHECK": 2, "CATCH_UP": 0, "GRACE": 0, "QUIET": 0.3}.items():
        monkeypatch.setattr(watch_workers, name, seconds)


@contextmanager
def watched(proxy, packages, name):
    layout = proxy.design.layout
    app, server = next(app for app in layout.site.apps if app.name == name), layout.site.servers[0]
    (copy := proxy.folder / "workers/1.settings").mkdir(parents=True)
    (proxy.folder / "workers/1").touch()
    (copy / f"{name}.json").write_text('{"runtime": "python"}')
    (copy / f"{name}-1.env").write_text(f"PORT={port(app, 1)}")
    settings = app_settings(layout, server, app) | {"timeout": 3, "start": 0}
    worker = WorkerWithoutUnit(name, "1", str(proxy.folder), server.address, settings["health_request"])
    is_failing_over = partial(watch_workers.is_failing_over, f"{proxy.folder}/run/colonnade-endpoints/admin.sock")
    with running_worker(proxy, packages, name) as process:
        worker.pid = process.pid
        yield watch_workers.Watch(settings, worker, threading.Lock(), is_failing_over)


def has_stack(proxy, function):
    return re.search(rf'pages_app.py", line \d+ in {function}\n', (proxy.folder / "log").read_text())


@pytest.mark.parametrize("app", ["granian", "gunicorn", "asgi", "uvicorn"])
def test_a_frozen_interpreter_is_killed_after_its_path_and_line_are_logged(packages, proxy, app):
    with watched(proxy, packages, app) as watch:
        watch.look()
        assert watch.worker.actions == ()
        Visit(proxy, app, "/freeze")
        until(lambda: watch.look() or watch.worker.actions == ("kill",), "the worker is killed")
        assert "GET /freeze has run for" in watch.worker.messages and has_stack(proxy, "freeze")


def test_a_silent_worker_is_spared_in_a_failover_a_deploy_and_its_start(packages, proxy):
    with watched(proxy, packages, "granian") as watch:
        os.killpg(watch.worker.pid, signal.SIGSTOP)
        proxy.members["a"].role = "stopped"
        proxy.await_roles()
        watch.look()
        proxy.members["a"].role = "primary"
        proxy.await_roles()
        (proxy.folder / "candidate-1").touch()
        watch.look()
        (proxy.folder / "candidate-1").unlink()
        watch.worker.seconds, watch.vain_restarts = 5, 1
        watch.look()
        assert watch.worker.actions == ()
        watch.worker.seconds = 7
        watch.look()
        assert watch.worker.actions == ("kill",)


def test_a_worker_whose_only_thread_sends_a_download_is_busy(packages, proxy):
    with watched(proxy, packages, "single") as watch:
        download = Visit(proxy, "single", "/export?rows=1000&pause=0.1")
        until(download.has_answer, "the download begins")
        watch.look()
        assert (watch.worker.health(0.5), watch.worker.actions) == (None, ())


def test_a_worker_that_serves_while_its_health_page_hangs_finishes_its_requests(packages, proxy, monkeypatch):
    monkeypatch.setattr(worker_verdict, "LONGEST_BUSY", 0)
    with watched(proxy, packages, "gunicorn") as watch:
        watch.worker.health_request = watch.worker.health_request.replace("GET / ", "GET /pay?until=never ")
        download = Visit(proxy, "gunicorn", "/export?rows=200&pause=0.06")
        until(download.has_answer, "the download begins")
        watch.look()
        assert watch.worker.actions[0] == "stop" and "its health page has not answered" in watch.worker.messages
        assert download.answer() == (200, b"row\n" * 200)


def test_without_a_scoreboard_the_connections_show_which_request_waits(packages, proxy, monkeypatch):
    with watched(proxy, packages, "granian") as watch:
        monkeypatch.setattr(watch.worker, "scoreboard", lambda: None)

        def long_waits():
            return [request for request in read_waiting(watch.worker)[0] if request.began < time.monotonic() - 1]

        # With TLS, the worker would send the last data of a new connection.
        assert Visit(proxy, "granian", "/").answer()[0] == 200
        time.sleep(0.1)
        visit = Visit(proxy, "granian", "/pay?until=go")
        until(lambda: len(long_waits()) == 1, "the request is seen")
        (proxy.folder / "go").touch()
        assert visit.status() == 200
        assert long_waits() == []


def test_without_the_limit_overdue_requests_are_logged_once_and_go_on(packages, proxy):
    with watched(proxy, packages, "granian") as watch:
        visit = Visit(proxy, "granian", "/pay?until=go")
        Visit(proxy, "granian", "/events?until=go", {"Accept": "text/event-stream"})
        until(lambda: watch.look() or has_stack(proxy, "wait_for"), "the stack is logged")
        watch.look()
        assert re.fullmatch(r"GET /pay has run for \d+ s\n", watch.worker.messages)
        (proxy.folder / "go").touch()
        assert visit.status() == 200


def test_a_stuck_worker_leaves_the_rotation_and_finishes_its_other_requests(packages, proxy):
    with watched(proxy, packages, "limited") as watch:
        for _ in range(2):
            Visit(proxy, "limited", "/pay?until=never")
        until(lambda: begun(proxy, "/pay") == 2, "the requests have begun")
        download = Visit(proxy, "limited", "/export?rows=200&pause=0.05")
        scoreboard = watch.worker.scoreboard()
        scoreboard.fail_health_checks(60)
        assert (watch.worker.health(10), Visit(proxy, "limited", "/").status()) == (503, 200)
        until(lambda: watch.look() or watch.worker.actions, "the worker is replaced")
        assert download.answer() == (200, b"row\n" * 200)
        until(lambda: not scoreboard.is_current(), "the worker has ended")


def test_another_file_in_the_place_of_a_scoreboard_is_neither_read_nor_written(tmp_path):
    (path := tmp_path / "other").write_bytes(b"A" * 1000)
    with path.open() as file:
        scoreboard = Scoreboard(os.getpid(), f"/proc/self/fd/{file.fileno()}")
        scoreboard.fail_health_checks(1)
        assert (scoreboard.requests(), path.read_bytes()) == ([], b"A" * 1000)
