"""Servers of a test: the real on-host code on folders, and a runner that may be killed."""

from __future__ import annotations

import asyncio
import io
import json
import math
import re
import subprocess
import sys
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from functools import cache, partial
from itertools import count, product
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest

from colonnade.apply.new_servers.execute import pack_script, unpack_script
from colonnade.components.local_proxy import GATE_HEADER
from colonnade.components.shared.generations import PLAIN
from colonnade.model.drain import HOLD_SECONDS, Drain
from colonnade.model.plan import CopyRelease
from colonnade.model.site import Server
from colonnade.observe.https import Answer
from colonnade.onhost.lib import answers as lib_answers
from colonnade.onhost.lib import metrics
from colonnade.onhost.steps import (
    app_settings,
    app_units,
    candidates,
    change_number,
    collect,
    generations,
    held,
    in_use,
    layers,
    migrate,
    unfinished,
)
from colonnade.onhost.steps import release_state as survey
from colonnade.operations.deploy.gates import health_gate as gate
from colonnade.operations.deploy.gates import process_gate
from colonnade.operations.deploy.gates.gate_route import Route
from colonnade.operations.deploy.servers import server_steps
from colonnade.remote import agent, waiting
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from tests.operations.deploy.machine import Machine

ROOT = "/srv/colonnade"


class Killed(BaseException):
    """The runner's process is gone, with no time to clean up."""


@dataclass
class World:
    """All servers, and how many more steps their operator takes."""

    machines: dict[str, Machine]
    patch: pytest.MonkeyPatch
    steps_left: float = float("inf")
    drained: dict[tuple[str, str], tuple[float, bool]] = field(default_factory=dict)
    """By web server and worker: when the drain ends, and whether it holds a candidate back."""
    other_drains: list[dict[tuple[str, str], tuple[float, bool]]] = field(default_factory=list)
    """What `drained` is in other worlds with equal servers. No command reads the drains, so one run stands for all."""
    on_step: Callable[[], None] = lambda: None
    on_flush: Callable[[str], None] = lambda server: None
    """Gets the server that has just made a change durable."""
    log: list[str] = field(default_factory=list)
    voters: dict[str, Machine] = field(default_factory=dict)
    """The servers that have etcd, and nothing of an app."""

    def add_voter(self, server: Server) -> None:
        folder = next(iter(self.machines.values())).folder.with_name(server.name)
        folder.mkdir()
        self.voters[server.name] = Machine(server, folder)

    @property
    def fleet(self) -> Fleet:
        machines = self.machines | self.voters
        remotes = {name: cast(Remote, FakeRemote(machine.server, machine, self)) for name, machine in machines.items()}
        return Fleet({name: remote for name, remote in remotes.items() if name not in self.away})

    away: set[str] = field(default_factory=set)

    @property
    def out(self) -> set[str]:
        """Workers that get no requests."""
        return {worker for _, worker in self.drained}

    @property
    def all_drains(self) -> list[dict[tuple[str, str], tuple[float, bool]]]:
        return [self.drained, *self.other_drains]

    def drain(self, web: str, workers: Iterable[str], seconds: float = math.inf, *, is_hold: bool = False) -> None:
        new = {(web, worker): (self.machines[web].now + seconds, is_hold) for worker in workers}
        for drained in self.all_drains:
            drained.update(new)

    def undrain(self, web: str, workers: Iterable[str]) -> None:
        for worker, drained in product(workers, self.all_drains):
            drained.pop((web, worker), None)

    def run(self, server: str, step: Callable[..., Any], *arguments: Any) -> Any:
        """Runs a step as the server itself or a reading command would."""
        machine = self.machines[server]
        return json.loads(FakeRemote(machine.server, machine, self).act(partial(step, *arguments), b""))["answer"]

    def pass_time(self, seconds: float) -> None:
        """Lets the leases end that are due by then."""
        for machine in self.machines.values():
            machine.now += seconds
        for drained in self.all_drains:
            for (web, worker), (end, _) in list(drained.items()):
                if end <= self.machines[web].now:
                    del drained[web, worker]
        for name, machine in self.machines.items():
            if any(end <= machine.now for end in machine.timers.values()):
                machine.timers.clear()
                self.run_leases(name)

    def boot(self, server: str) -> None:
        """Boots a server up to `undrain-after-boot`, and takes that program's steps for drains."""
        assert not self.other_drains, "a boot reads the drains"
        self.machines[server].boot()
        for (web, worker), (_, is_hold) in list(self.drained.items()):
            if web == server and is_hold:
                self.drain(web, [worker], HOLD_SECONDS, is_hold=True)
            elif web == server and self.drained[web, worker][0] < math.inf:
                self.undrain(web, [worker])

    def run_leases(self, server: str) -> None:
        machine, checked = self.machines[server], set(self.machines[server].checked)
        for lease in sorted(machine.folder.glob("leases/*")):
            self.run(server, generations.withdraw_candidate, lease.stem.removeprefix(candidates.LEASE_PREFIX))
        machine.checked = checked

    async def copy_release(self, fleet: Fleet, server: str, step: CopyRelease, what: str) -> None:
        """Runs the real scripts, without their wait for the disk."""
        self.step(f"{server}: copy")
        source, target = (str(self.machines[name].folder / step["app"]) for name in (step["source"], server))
        give, take = pack_script(source, step["release"], step["parts"]), unpack_script(target, step["release"], ":")
        subprocess.run(["sh", "-c", f"sync() {{ :; }}; ({give}\n) | ({take}\n)"], check=True)  # noqa: ASYNC221

    def disconnect(self) -> None:
        """Ends the agents of the operator."""
        while unfinished.ATTENDED:
            unfinished.ATTENDED.popitem()[1].close()

    def step(self, what: str) -> None:
        self.on_step()
        self.log.append(what)
        self.steps_left -= 1
        if self.steps_left < 0:
            raise Killed

    def serving(self, release: str) -> bool:
        """Every app server serves it alone, is in rotation, and nothing is left of any deploy."""
        apps = [(name, machine) for name, machine in self.machines.items() if name.startswith("app")]
        served = [
            (f"{name}-{worker}", served_release)
            for name, machine in apps
            for worker in ("1", "2", "1b", "2b")
            if (served_release := machine.generation(worker))
        ]
        return (
            len(served) == 2 * len(apps)
            and {found for _, found in served} == {release}
            and not self.out & {worker for worker, _ in served}
            and all(machine.current() == release for machine in self.machines.values())
            and not any((machine.root / "deploy.json").exists() for machine in self.machines.values())
        )

    def answer(self, worker: str, path: str, app: str = "web") -> Answer:
        """Of a worker by the real path."""
        server, _, number = worker.removesuffix(PLAIN).rpartition("-")
        machine = self.machines[server]
        unit = f"colonnade-{app}@{number}.service"
        by = {GATE_HEADER.lower(): worker if machine.state(unit) == "active" else "another"}
        if unit in machine.hung:
            return Answer(504, by)
        here = machine.folder / app / f"workers/{number}/app"
        if path == "/":
            return Answer(500 if (here / "broken-page").exists() else 200, by)
        machine.asked += (here / "tires").exists()
        ill = (here / "sick").exists() or ((here / "tires").exists() and machine.asked > 2)
        return Answer(500 if ill else 200, by)


@dataclass
class FakeRemote:
    server: Server
    machine: Machine
    world: World
    sudo: bool = False

    @asynccontextmanager
    async def borrow_agent(self, words: str) -> AsyncIterator[FakeTalk]:
        await asyncio.sleep(0)
        yield FakeTalk(self._agent)

    async def run(self, words: str, stdin: bytes = b"") -> tuple[int, bytes, bytes]:
        """An archive of what was collected."""
        command = words.partition(" -- ")[2].replace(ROOT, str(self.machine.folder))
        done = subprocess.run(command.split(), capture_output=True, check=False)  # noqa: ASYNC221 - a test
        return done.returncode, done.stdout, done.stderr

    async def require(self, words: str, problem: str, stdin: bytes, hint: str) -> bytes:
        if "old copies" in problem:
            return b"now 0\n"
        assert words == server_steps.RECONNECT
        self.world.step(f"{self.server.name}: reconnect")
        return b""

    async def feed(
        self, words: str, head: bytes, source: Path, sent: Callable[[int], None]
    ) -> tuple[int, bytes, bytes]:
        data = source.read_bytes()  # noqa: ASYNC240 - a test
        for size in (1, len(data) - 1):
            sent(size)
        return 0, self._agent(head + data), b""

    def _agent(self, stdin: bytes) -> bytes:
        """The request as the agent gets it, answered by the code that is sent with it."""
        length, _, rest = stdin.partition(b"\n")
        line, _, tar = rest[int(length) :].partition(b"\n")
        request = json.loads(line)
        step = getattr(sys.modules[request["module"]], request["step"])
        return self.answer(partial(step, **request["arguments"]), tar)

    def answer(self, call: partial[Any], tar: bytes) -> bytes:
        self.world.step(f"{self.server.name}: {call.func.__name__}")
        return self.act(call, tar)

    def act(self, call: partial[Any], tar: bytes) -> bytes:
        said: list[Any] = []
        with self.world.patch.context() as patch:
            patch.setattr(app_settings, "APPLIED", str(self.machine.folder / "applied"))
            patch.setattr(app_units, "UNITS", str(self.machine.folder / "units"))
            patch.setattr(change_number, "FOLDER", str(self.machine.folder))
            patch.setattr(held, "FOLDER", str(self.machine.folder / "missed"))
            patch.setattr(in_use, "PROCESSES", str(self.machine.folder / "proc"))
            patch.setattr(survey, "ROOT", str(self.machine.folder))
            patch.setattr(lib_answers, "reply", said.append)
            patch.setattr(candidates, "LEASES", str(self.machine.folder / "leases"))
            patch.setattr(candidates, "own_program", lambda *words: b"")
            for module in modules_with("run", len(sys.modules)):
                patch.setattr(module, "run", self.machine.systemd)
            for module in modules_with("flush", len(sys.modules)):
                patch.setattr(module, "flush", lambda path: self.world.on_flush(self.server.name))
            patch.setattr(survey, "LOCK", str(self.machine.folder / "lock"))
            patch.setattr(metrics, "FOLDER", str(self.machine.folder / "metrics"))
            patch.setattr(migrate, "reports", lambda unit: self.machine.reports)
            patch.setattr(survey, "PYTHON", self.machine.python)
            patch.setattr(survey, "MACHINE", "x86_64")
            patch.setattr(collect, "give", lambda folder, user: None)
            patch.setattr(layers, "compile_modules", lambda part, final, interpreter: None)
            patch.setattr(layers, "add_accounts", lambda part, group: None)
            patch.setattr(layers, "allow", lambda path, group: None)
            patch.setattr(sys, "stdin", SimpleNamespace(buffer=io.BytesIO(tar)))
            if self.machine.full:
                patch.setattr(layers, "free_bytes", lambda folder: 1 << 20)
            lib_answers.answer(call)
        return json.dumps(said[-1]).encode()


@cache
def modules_with(function: str, loaded: int) -> list[Any]:
    return [own for name, own in sys.modules.items() if name.startswith("colonnade.onhost.") and function in vars(own)]


@dataclass
class FakeTalk:
    """A process for each request."""

    agent: Callable[[bytes], bytes]
    known: set[str] = field(default_factory=set)
    said: bytes = b""

    def write(self, data: bytes) -> None:
        self.said = self.agent(data)

    async def line(self) -> bytes:
        return self.said


def world(servers: Iterable[Server], folder: Path, patch: pytest.MonkeyPatch) -> World:
    machines = {}
    for server in servers:
        machines[server.name] = Machine(server, folder / server.name)
        for made_by_apply in ("web/releases", "web/workers", "applied/web.units", "units", "missed"):
            (folder / server.name / made_by_apply).mkdir(parents=True)
    world = World(machines, patch)
    _replace_drains(world, patch)
    patch.setattr(server_steps, "copy_release", world.copy_release)

    async def send(route: Route, requests: Iterable[tuple[str, Mapping[str, str]]], within: float) -> list[Answer]:
        app = "api" if route._host.startswith("api.") else "web"
        return [world.answer(headers[GATE_HEADER].partition(":")[2], path, app) for path, headers in requests]

    # The agent's program is in this process already; tests/onhost sends it.
    patch.setattr(agent, "_source", lambda name: "")
    patch.setattr(Route, "send", send)
    # Time passes only as the gate looks at its clock, however busy this computer is.
    clock = count(step=0.05).__next__
    patch.setattr(gate, "monotonic", clock)
    patch.setattr(waiting, "monotonic", clock)
    patch.setattr(process_gate, "monotonic", clock)
    patch.setattr(process_gate, "LOOK_EVERY", 0)
    patch.setattr(waiting, "SAY_EVERY", 3600)
    patch.setattr(gate, "BETWEEN", 0)
    patch.setattr(gate, "SOON", 0)
    return world


def _replace_drains(made: World, patch: pytest.MonkeyPatch) -> None:
    def workers_of(drains: Iterable[Drain]) -> list[str]:
        return sorted(
            {name for drain in drains for name in re.findall(r"app-web/(\S+?)(?:[.]http)? state", drain.drain)}
        )

    def change(*changes: tuple[list[Drain], str, Callable[[str, list[str]], None]]) -> None:
        """One web server makes all changes before the next web server begins."""
        made.log += [f"{worker}: {word}" for drains, word, _ in changes for worker in workers_of(drains)]
        for web in (name for name in made.machines if name not in made.away):
            for drains, word, act in changes:
                for drain in (drain for drain in drains if drain.run_on == web):
                    made.step(f"{web}: {word}")
                    act(web, workers_of([drain]))

    async def drain_servers(fleet: Fleet, drains: Iterable[Drain], lease: float | None = None) -> None:
        change(([*drains], "out", partial(made.drain, seconds=math.inf if lease is None else lease)))

    async def hold_back_workers(fleet: Fleet, drains: Iterable[Drain], serving: Iterable[Drain]) -> None:
        hold = partial(made.drain, seconds=HOLD_SECONDS, is_hold=True)
        change(([*serving], "back", made.undrain), ([*drains], "out", hold))

    async def replace_workers(fleet: Fleet, new: Iterable[Drain], old: Iterable[Drain], lease: float) -> None:
        change(([*new], "back", made.undrain), ([*old], "out", partial(made.drain, seconds=lease)))

    async def undrain_servers(fleet: Fleet, drains: Iterable[Drain]) -> None:
        change(([*drains], "back", made.undrain))

    async def without_operator_drains(fleet: Fleet, drains: tuple[Drain, ...]) -> tuple[Drain, ...]:
        return tuple(drains)

    async def wait_until_idle(fleet: Fleet, drains: tuple[Drain, ...], within: float) -> bool:
        made.log += [f"{worker}: idle" for worker in workers_of(drains)]
        return True

    fakes: list[Callable[..., Awaitable[Any]]] = [
        drain_servers,
        hold_back_workers,
        replace_workers,
        undrain_servers,
        wait_until_idle,
        without_operator_drains,
    ]
    for fake in fakes:
        patch.setattr(server_steps, fake.__name__, fake)
