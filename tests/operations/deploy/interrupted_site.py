"""A site whose servers have all roles, and what must hold on it whenever a command is interrupted."""

from __future__ import annotations

import asyncio
import re
import shlex
from dataclasses import dataclass, replace
from functools import cache
from itertools import count
from pathlib import Path

from colonnade.design import lay_out
from colonnade.model.app import Job, Process
from colonnade.model.site import Role
from colonnade.observe import unfinished_changes
from colonnade.onhost.steps import app_survey
from colonnade.operations.deploy.access.key_servers import KeyServers
from colonnade.operations.deploy.gates import health_gate, process_gate
from colonnade.operations.deploy.gates.health_gate import HealthGate
from colonnade.operations.deploy.restart import _restart_process
from colonnade.remote.fleet import Fleet
from tests.operations.deploy.bench import Bench
from tests.operations.deploy.fleet import FakeRemote, world
from tests.operations.deploy.test_deploy_key import Guarded
from tests.sites import VAULT, example

# Without overlap, a candidate ends the process of the generation that serves.
PROCESSES = (Process("queue", "python queue.py", settle=1), Process("mail", "python mail.py", settle=0, overlap=False))
TICK = Job("tick", "python tick.py", "daily UTC")


@cache
def layout_of(servers: int, app):
    """Two servers get a third for etcd alone, so that the lock has a majority while either is away."""
    site = example("trio")
    chosen = site.servers[:servers]
    if servers == 2:
        chosen += (replace(site.servers[2], roles=frozenset({Role.ETCD})),)
    return lay_out(replace(site, servers=chosen, apps=(app,)), VAULT, {})


class Watched(FakeRemote):
    """A server as `status` reads it, which is no step of a command."""

    def answer(self, call, tar):
        return self.act(call, tar)


@dataclass
class Site(Bench):
    with_key: bool = False
    """Whether the next command comes through a deploy key."""

    @property
    def layout(self):
        return layout_of(len(self.world.machines), self.app)

    @property
    def release(self):
        releases = super().release
        if not self.with_key:
            return releases
        remotes = {name: Guarded(own, self.app, self.layout) for name, own in self.world.fleet.remotes.items()}
        return replace(releases, servers=KeyServers(self.layout, Fleet(remotes), self.app))

    def restart_process(self, process="queue"):
        asyncio.run(_restart_process(self.release, process))

    def unfinished(self) -> list[str]:
        """Returns the commands that `status`, `plan` and `doctor` name."""
        fleet = Fleet({name: Watched(own.server, own, self.world) for name, own in self.world.machines.items()})
        return [own.command for own in asyncio.run(unfinished_changes.read_unfinished_changes(self.layout.site, fleet))]

    def type(self, command: str) -> None:
        match shlex.split(command.removesuffix(" --app web")):
            case ["colonnade", "deploy"]:
                self.deploy()
            case ["colonnade", "rollback", release]:
                self.rollback(release)
            case ["colonnade", "restart"]:
                self.restart()
            case ["colonnade", "restart", process]:
                self.restart_process(process)
            case ["colonnade", "apply"]:
                # It does only what its plan has.
                self.write_settings()
                assert not all(self.is_whole(server) for server in self.world.machines)
                self.apply()
            case _:
                raise AssertionError(f"no such command: {command}")

    def is_whole(self, server: str) -> bool:
        return self.world.run(server, app_survey.live_apps)["web"]["is_whole"]

    def running(self, server: str) -> dict[str, tuple[str, ...]]:
        """Returns the release and the settings of each worker and process that runs."""
        machine = self.world.machines[server]
        of_app = (unit for unit in machine.units if unit.startswith(f"colonnade-{self.app.name}"))
        units = (unit for unit in of_app if "@" in unit and machine.state(unit) == "active")
        return {unit: generation_of(machine.unit_file(unit)) for unit in units}

    def reached(self) -> list[set[tuple[str, str]]]:
        """Returns the server and the unit of each worker that gets visitors, for each web server of each world."""
        workers = {
            f"{server}-{unit.partition('@')[2].removesuffix('.service')}": (server, unit)
            for server, machine in self.world.machines.items()
            for unit in machine.units
            if unit.startswith("colonnade-web@") and machine.state(unit) == "active"
        }
        # Without a worker in rotation, the backend `any` takes all workers.
        return [
            {worker for name, worker in workers.items() if (web, name) not in drained} or set(workers.values())
            for drained in self.world.all_drains
            for web in self.world.machines
        ]

    def require_approved(self) -> None:
        """Visitors reach workers, and only workers that have passed the health gate."""
        approved = {(server, unit) for server, machine in self.world.machines.items() for unit in machine.checked}
        for reached in self.reached():
            assert reached, "a web server has no worker"
            assert reached <= approved, f"visitors reach workers that were not approved: {reached - approved}"

    def require_all_in_rotation(self) -> None:
        assert {len(reached) for reached in self.reached()} == {2 * len(self.world.machines)}

    def require_one_generation(self, server: str) -> tuple[str, ...]:
        """The server runs all workers, processes and jobs of one generation, and nothing else. Returns it."""
        machine, running = self.world.machines[server], self.running(server)
        names = sorted(re.sub(r"(@\d)[a-z]?\.service", r"\1", unit) for unit in running)
        assert names == ["colonnade-web-mail@1", "colonnade-web-queue@1", "colonnade-web@1", "colonnade-web@2"]
        (generation,) = {*running.values(), generation_of(machine.unit_file("colonnade-web-tick.service"))}
        assert generation[0] == machine.current()
        assert not machine.timers and not list(machine.folder.glob("leases/*-web"))
        assert set(running) <= {link.name for link in machine.folder.glob("units/*.wants/*")}, (
            "a boot would not start it"
        )
        return generation

    def require_finished(self) -> tuple[str, str]:
        """All servers have the same generation in rotation, and nothing is left. Returns its release and its color."""
        results = set()
        for server, machine in self.world.machines.items():
            release, _ = self.require_one_generation(server)
            results.add((release, re.findall('COLOR="(.*)"', machine.runs_with("colonnade-web-tick.service"))[0]))
            assert self.is_whole(server)
        self.require_all_in_rotation()
        assert len(results) == 1, f"the servers differ, and no command is named: {results}"
        return results.pop()


def generation_of(unit_file: str) -> tuple[str, ...]:
    return tuple(re.findall(rf"/{kind}/([0-9a-f]{{12}})", unit_file)[0] for kind in ("releases", "settings"))


def make_site(servers: int, folder: Path, patch) -> Site:
    code = folder / "shop"
    code.mkdir()
    app = replace(example("trio").apps[0], path=code, asgi=None, command="python main.py", static=None, migrate=None)
    app = replace(app, workers=2, canary=1, watch=0, env=(("COLOR", "red"),), processes=PROCESSES, jobs=(TICK,))
    made = world(layout_of(servers, app).with_role(Role.APP), folder / "servers", patch)
    for server in layout_of(servers, app).with_role(Role.ETCD)[servers:]:
        made.add_voter(server)
    stay_healthy, clock = HealthGate.stay_healthy, count(step=0.5).__next__

    async def note_checked(gate, names, seconds):
        await stay_healthy(gate, names, seconds)
        for server, _, worker in (name.rpartition("-") for name in names):
            made.machines[server].checked.add(f"colonnade-web@{worker}.service")

    patch.setattr(HealthGate, "stay_healthy", note_checked)
    for module in (health_gate, process_gate):
        patch.setattr(module, "monotonic", clock)
    return Site(made, code, app, [])
