"""Steps that leave old copies of a process behind, and kill them."""

from __future__ import annotations

from dataclasses import dataclass

from tests.lab.life.project import COMMON_KEYS, set_key
from tests.lab.life.step import APPLY, AppStep, Script
from tests.lab.life.steps.releases import has_queue

# Its `drain` is far longer than the patience of both steps, so only `--kill-old` can end this process.
BUSY = {"processes.queue.command": '"python3 ledger.py busy"', "processes.queue.drain": "900"}


@dataclass(frozen=True)
class ReplaceBusy(AppStep):
    """Starts a process whose task never ends, and replaces that process."""

    name, commands, weight = "replace-busy", ("apply",), 0.5

    @classmethod
    def choices(cls, site, number):
        # Without overlap, the new process would wait for the old one.
        overlapping = (app for app in site.running if app.settings["processes.queue.overlap"] == "true")
        return [{"app": app.name} for app in overlapping if has_queue(site, app)]

    def script(self, site):
        app = site.apps[self.app]
        to_busy = [set_key(app, key, value) for key, value in BUSY.items()]
        back = [set_key(app, key, COMMON_KEYS[key]) for key in BUSY]
        return Script(APPLY, [*to_busy, APPLY, *back], ["colonnade status -e lab || true"])

    def change(self, site):
        site.old_copies = self.app

    def expected_output(self, site):
        return rf"colonnade-{self.app}-queue@.* has been finishing its work since"

    def undoing(self, site):
        return KillOld(self.number + 1, self.app)


@dataclass(frozen=True)
class KillOld(AppStep):
    name, commands = "kill-old", ("restart",)

    @classmethod
    def choices(cls, site, number):
        return [{"app": site.old_copies}]

    def script(self, site):
        return Script(f"colonnade restart {self.options(site)} --kill-old --yes")

    def change(self, site):
        site.old_copies = ""

    def expected_output(self, site):
        return r"killed \d+ old cop"

    def restarts(self):
        return {(self.app, "worker"): False, (self.app, "process"): False}
