"""Tells the other app servers what this server runs, and asks them the same. missed_changes.py acts on the answers.

The local proxy gives this server's answer on its readiness port, and only while the server is ready.
"""

from __future__ import annotations

import base64
import json
import random
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import TypedDict

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.haproxy import ask_haproxy
from colonnade.onhost.lib.live_record import Report
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.polling import poll
from colonnade.onhost.lib.systemd import notify, warn
from colonnade.onhost.programs.app.missed_changes import Standing, follow_record, read_standing
from colonnade.onhost.steps.held import is_held

LOOK_EVERY, ANSWER_SECONDS = 2.0, 1.0
# Seconds of silence after which a server counts as lost: in a boot, and while this server holds an app.
PATIENCE = 15.0
# Servers that are asked at each look: as a rule, and in a boot or while this server is behind.
FEW, MANY = 2, 32
LONGEST_ANSWER = 1 << 16


class Settings(TypedDict):
    apps: list[str]
    others: dict[str, str]
    """The address of each other app server."""
    port: int
    admin_socket: str
    """Of the local proxy. Empty on a server that is only a web server, which nobody asks."""


class Watch:
    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.answers: dict[str, dict[str, Standing]] = {}
        self.heard_at: dict[str, float] = {}
        self.pool = ThreadPoolExecutor(MANY)

    def publish(self) -> None:
        """Stores this server's release and settings of each app in the local proxy, where other servers read them."""
        if not self.settings["admin_socket"]:
            return
        standings = {}
        for app in self.settings["apps"]:
            # `follow` reports an app whose files cannot be read.
            with suppress(Failed, ValueError):
                standings[app] = read_standing(app)
        text = base64.b64encode(json.dumps(standings).encode()).decode()
        # A proxy that restarts gets it at the next look.
        with suppress(OSError):
            # After a start or a reload the map has no entry.
            if self._change_map("set", text) and (refusal := self._change_map("add", text)):
                warn(f"the local proxy does not take this server's record: {refusal[:200]}")

    def _change_map(self, verb: str, text: str) -> str:
        """Returns the proxy's refusal, or nothing."""
        return ask_haproxy(self.settings["admin_socket"], f"{verb} map virt@live apps {text}", ANSWER_SECONDS)

    def ask(self, count: int) -> None:
        """Asks up to `count` other app servers, chosen at random, what they run, and stores their answers."""
        others = self.settings["others"]
        names = random.sample(list(others), min(count, len(others)))
        answers = self.pool.map(lambda name: ask_server(others[name], self.settings["port"]), names)
        for name, answer in zip(names, answers, strict=True):
            if answer is not None:
                self.answers[name], self.heard_at[name] = answer, time.monotonic()

    def await_others(self, seconds: float) -> None:
        """Asks until the other servers have answered, or the time is over. They may be booting too."""
        for _ in poll(seconds, 0.2):
            self.publish()
            self.ask(MANY)
            if len(self.answers) >= min(MANY, len(self.settings["others"])):
                return

    def follow(self) -> bool:
        """Holds or starts each app. Returns whether this server is behind with any."""
        serving = [name for name, at in self.heard_at.items() if time.monotonic() - at < PATIENCE]
        is_behind = False
        for app in self.settings["apps"]:
            others = {name: answer[app] for name, answer in self.answers.items() if app in answer}
            try:
                is_behind |= follow_record(app, others, serving)
            except (Failed, ValueError) as error:
                warn(f"{app} cannot be compared with the other servers: {error}")
        return is_behind


def ask_server(address: str, port: int) -> dict[str, Standing] | None:
    """Returns the standing of each app on another server. Returns None if that server is not ready."""
    try:
        with socket.create_connection((address, port), ANSWER_SECONDS) as server, server.makefile("rb") as answer:
            server.sendall(b"GET /-/live HTTP/1.0\r\n\r\n")
            body = answer.read(LONGEST_ANSWER).partition(b"\r\n\r\n")[2]
        apps = json.loads(base64.b64decode(body, validate=True)).items()
        return {app: Standing(Report(*fields[0]), Report(*fields[1]), fields[2]) for app, fields in apps if fields}
    except (OSError, ValueError):
        return None


def main() -> None:
    watch = Watch(read_settings())
    is_booting = run(["systemctl", "is-system-running"]).stdout.strip() == "starting"
    # A restart must not end a hold because one answer was missed.
    is_holding = any(map(is_held, watch.settings["apps"]))
    watch.await_others(PATIENCE if is_booting or is_holding else 0)
    is_behind = watch.follow()
    notify()
    while True:
        time.sleep(LOOK_EVERY)
        watch.publish()
        watch.ask(MANY if is_behind else FEW)
        is_behind = watch.follow()
