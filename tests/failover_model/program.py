"""The program of a database server, one call at a time.

It does the same whenever it gets the same answers. So a run is the list of its answers: to go on, the program starts
again from the beginning, gets the answers that it has had, and stops at the first call that is new.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from importlib.machinery import SourceFileLoader
from io import StringIO
from types import ModuleType, SimpleNamespace
from typing import Any, NamedTuple

from colonnade.onhost.programs.patroni import failover as installed
from tests.failover_model.etcd import LEASE

SITE = "site"
# What a failure of etcd looks like to the program.
NO_ETCD = "no etcd"


class Call(NamedTuple):
    """Something outside the program: `etcd`, `answers`, `fence`, `unfence`, `follows` or `connections`."""

    name: str
    words: tuple[str, ...] = ()


class Run(NamedTuple):
    """A run of the program on a server. An answer is text, or JSON of etcd."""

    server: str
    fenced: str
    """The server that was fenced when it began, or nothing."""
    follows: str
    after_boot: bool = False
    answers: tuple[str, ...] = ()


def _copy() -> ModuleType:
    """A copy whose functions can be replaced."""
    module = ModuleType("failover")
    module.__file__ = installed.__file__
    SourceFileLoader(module.__name__, str(installed.__file__)).exec_module(module)
    return module


failover: Any = _copy()


class Waiting(BaseException):
    """The program waits for the answer to a call. No handler of the program catches it."""

    def __init__(self, call: Call) -> None:
        self.call = call


def next_call(run: Run, members: tuple[str, ...]) -> Call | None:
    """None when the run has ended."""
    world = Outside(run, iter(run.answers))
    vars(failover).update(world.functions)
    access = {"urls": [], "ca": "", "certificate": "", "key": ""}
    addresses = {name: name for name in members}
    settings = {"server": run.server, "members": addresses, "site": SITE, "data": "", "ca": "", "etcd": access}
    cluster = failover.Cluster(settings)
    cluster.etcd.call = world.etcd
    vars(cluster).update(answers=world.answers, followed_primary=world.followed_primary)
    try:
        if run.after_boot:
            failover.withdraw_after_boot(cluster)
        elif run.fenced:
            failover.review_fence(cluster)
        else:
            failover.replace_if_lost(cluster, run.follows)
    except Waiting as waiting:
        return waiting.call
    except OSError:
        return None
    return None


class Outside:
    """What the program has around it on a server."""

    fence_age = 10.0 * failover.VOTE
    """Seconds by the server's clock. A review may come at any moment, as if the clock had jumped ahead."""

    def __init__(self, run: Run, answers: Iterator[str]) -> None:
        self.run, self.given, self.slept = run, answers, 0.0
        clock = SimpleNamespace(monotonic=self.now, time=self.now, sleep=self.sleep)
        paths = SimpleNamespace(getmtime=lambda path: -self.fence_age)
        self.functions = {
            "time": clock,
            "os": SimpleNamespace(path=paths),
            "open": self.open,
            "fence_primary": self.fence,
            "remove_fence": lambda: self.ask("unfence"),
            "open_connections": lambda address: self.ask("connections", address),
            "warn": lambda message: None,
            "notice": lambda message: None,
        }

    def ask(self, name: str, *words: str) -> str:
        answer = next(self.given, None)
        if answer is None:
            raise Waiting(Call(name, words))
        return answer

    def etcd(self, path: str, **request: object) -> Any:
        if path.startswith("lease/"):
            return {"ID": LEASE}
        answer = self.ask("etcd", path, json.dumps(request))
        if answer == NO_ETCD:
            raise OSError(answer)
        return json.loads(answer)

    def fence(self, name: str, address: str) -> None:
        self.ask("fence", name)

    def answers(self, *names: str) -> bool:
        return bool(self.ask("answers", *names))

    def followed_primary(self) -> str | None:
        return self.ask("follows") or None

    def now(self) -> float:
        return self.slept

    def sleep(self, seconds: float) -> None:
        """One attempt is enough for the silence, and one for the vote: who votes last sees all votes."""
        self.slept += 2 * failover.VOTE if self.slept else failover.SILENCE

    def open(self, path: str) -> Any:
        return StringIO(self.run.fenced)
