"""Steps whose operator is killed while a new generation is being checked. Any other step can get a Ctrl-C."""

from __future__ import annotations

from dataclasses import dataclass

from tests.lab.life.project import write_release
from tests.lab.life.step import AppStep, Script

ABANDON = '"$LIFE/steps/abandon"'


@dataclass(frozen=True)
class KilledDeploy(AppStep):
    """The lease withdraws the new release, and the deploy that `status` names makes it live."""

    name, commands, weight = "killed-deploy", ("deploy",), 0.5

    def script(self, site):
        deploy = f"colonnade deploy {self.options(site)}"
        return Script(deploy, [write_release(site, self.app, self.number), f"{ABANDON} {self.app} {deploy}"])

    def change(self, site):
        site.deploy(self.app, self.number)


@dataclass(frozen=True)
class KilledRestart(AppStep):
    name, commands, weight = "killed-restart", ("restart",), 0.5

    def script(self, site):
        restart = f"colonnade restart {self.options(site)}"
        return Script(restart, [f"{ABANDON} {self.app} {restart}"])

    def restarts(self):
        return {(self.app, "worker"): True, (self.app, "process"): True}
