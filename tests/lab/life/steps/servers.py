"""Steps that add, remove, update, lose and bring back servers."""

from __future__ import annotations

from dataclasses import dataclass

from tests.lab import repackage
from tests.lab.life.model import Site
from tests.lab.life.step import APPLY, AppStep, Script, Step


def await_databases(site: Site) -> str:
    """Return the command that waits until each server's database is back. `lab start` waits only for SSH."""
    is_missing = f'json.load(sys.stdin)["tiers"]["database"]["alive"] < {len(site.servers)}'
    are_back = f"colonnade status -e lab -o json | python3 -c 'import json, sys; sys.exit({is_missing})'"
    return f"for _ in $(seq 40); do {are_back} && break; sleep 3; done"


@dataclass(frozen=True)
class ScaleWorkers(AppStep):
    name, commands, seconds = "scale-workers", ("scale",), 15

    def count(self, site):
        return 2 if site.apps[self.app].workers == 1 else 1

    def script(self, site):
        return Script(f"colonnade scale {site.apps[self.app].spec_name}.workers={self.count(site)} -e lab --yes")

    def change(self, site):
        site.apps[self.app].workers = self.count(site)


@dataclass(frozen=True)
class ScaleServers(Step):
    """Adds a fourth server, or removes it."""

    name, commands, weight, seconds = "scale-servers", ("scale",), 0.5, 120
    changes_machines, needs_three = True, True

    @classmethod
    def choices(cls, site, number):
        return [] if site.drained else [{}]

    def servers(self, site):
        return site.servers[:3] if len(site.servers) > 3 else (*site.servers, "d")

    def script(self, site):
        return Script(f"colonnade scale all={len(self.servers(site))} -e lab --yes")

    def change(self, site):
        site.servers = self.servers(site)


@dataclass(frozen=True)
class ServerStep(Step):
    needs_three = True
    server: str

    @classmethod
    def choices(cls, site, number):
        return [] if site.drained else [{"server": server} for server in site.servers]


@dataclass(frozen=True)
class Drain(ServerStep):
    name, commands, seconds = "drain", ("drain",), 8

    def script(self, site):
        return Script(f"colonnade drain {self.server} -e lab")

    def change(self, site):
        site.drained = self.server


@dataclass(frozen=True)
class Undrain(Step):
    name, commands, weight, seconds = "undrain", ("undrain",), 10, 3

    @classmethod
    def choices(cls, site, number):
        return [{}] if site.drained else []

    def script(self, site):
        return Script(f"colonnade undrain {site.drained} -e lab")

    def change(self, site):
        site.drained = ""


@dataclass(frozen=True)
class Crash(ServerStep):
    name, commands, weight = "crash", ("lab stop",), 2
    # The longest outage that docs/drills.md allows for the crash of a server.
    changes_machines, outage = True, 35

    def script(self, site):
        return Script(f"colonnade lab stop {self.server}")

    def change(self, site):
        site.down = self.server


@dataclass(frozen=True)
class Start(Step):
    """Starts the server that has crashed, and gives it the releases that it has missed."""

    name, commands, weight, while_down, awaits_workers = "start", ("lab start",), 10, True, False
    changes_machines = True

    @classmethod
    def choices(cls, site, number):
        return [{}] if site.down else []

    def script(self, site):
        deploys = [f"colonnade deploy -e lab --app {site.apps[name].spec_name}" for name in sorted(site.behind)]
        return Script(f"colonnade lab start {site.down}", after=[await_databases(site), *deploys] if deploys else [])

    def change(self, site):
        site.down, site.behind = "", set()


@dataclass(frozen=True)
class Patch(Step):
    """Installs a newer version of a package, which `repackage.py` makes on each server."""

    name, commands, seconds = "patch", ("patch",), 60
    needs_three = True
    package: str

    @classmethod
    def choices(cls, site, number):
        is_whole = not site.drained and not any(app.in_maintenance for app in site.running)
        return [{"package": package} for package in ("haproxy", "nginx", "patroni", "libssl3t64") if is_whole]

    @property
    def refusals(self):
        """A new site has no reason to refuse."""
        return ("critical alert: ErrorBudgetBurns", "critical alert: LatencyBudgetBurns") if self.number > 1 else ()

    def script(self, site):
        each = f"for server in {' '.join(site.servers)}; do ssh -F ssh_config $server"
        update = f'[{{"{self.package}": "+test{self.number}"}}, []]'
        publish = f"""update='{update}'; {each} "python3 -I - '$update'" <"$LIFE/../repackage.py"; done"""
        # Later steps install packages from Debian's sources again.
        after = [f"{each} dpkg-query -W {self.package}; done", f"{each} rm {repackage.CONFIG}; done"]
        return Script("colonnade patch -e lab --watch 0", [publish], after)

    def expected_output(self, site):
        return rf"(.*\+test{self.number}\n){{{len(site.servers)}}}"


@dataclass(frozen=True)
class Recover(Step):
    """Loses all servers but one, recovers, and lets the lost servers return with their old disks."""

    name, commands, seconds = "recover", ("recover", "lab stop", "lab start"), 30
    stops_site, awaits_workers, changes_machines, needs_three = True, False, True, True
    survivor: str

    @classmethod
    def choices(cls, site, number):
        return [] if site.drained else [{"survivor": server} for server in site.servers[:3]]

    def script(self, site):
        lost = [server for server in site.servers if server != self.survivor]
        command = f"colonnade recover -e lab --yes {' '.join(f'--lost {server}' for server in lost)}"
        stops, starts = ([f"colonnade lab {verb} {server}" for server in lost] for verb in ("stop", "start"))
        return Script(command, stops, [*starts, await_databases(site), APPLY])

    def change(self, site):
        # Only a lost server may have had the last commits.
        site.data = {name: data.cut_during(self.period) for name, data in site.data.items()}
