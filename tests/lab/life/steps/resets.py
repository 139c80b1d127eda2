"""Steps that bring back the past of one server, or of one app."""

from __future__ import annotations

from dataclasses import dataclass, replace

from tests.lab.life.step import AppStep, Script, Step
from tests.lab.life.steps.data import REACH, has_releases
from tests.lab.life.steps.servers import await_databases


@dataclass(frozen=True)
class ResetDisk(Step):
    """Takes a snapshot of a server's disk, lets the site go on and make a backup, and resets the server."""

    name, commands, weight = "reset-disk", ("lab stop", "lab start", "backup now"), 0.5
    changes_machines, awaits_workers, outage = True, False, 35
    server: str

    @classmethod
    def choices(cls, site, number):
        return [] if site.drained else [{"server": server} for server in site.servers]

    def script(self, site):
        def reboot(verb):
            snapshot = f'"$LIFE/steps/snapshot" {verb} {self.server}'
            return [
                f"colonnade lab stop {self.server}",
                snapshot,
                f"colonnade lab start {self.server}",
                await_databases(site),
            ]

        backup = "colonnade backup now -e lab"
        repair = " --new-archive --yes" if site.is_single and site.has_bucket else ""
        return Script(backup + repair, [*reboot("take"), backup, *reboot("reset")])

    def change(self, site):
        if site.is_single:
            site.data = {name: data.cut_during(self.period) for name, data in site.data.items()}
        if site.is_single and site.has_bucket:
            for app in site.running:
                app.in_maintenance = app.is_paused


@dataclass(frozen=True)
class RestoreApp(AppStep):
    """Returns one app's rows and release to the end of an earlier step. Its files stay."""

    name, commands, seconds = "restore-app", ("restore",), 25
    to: int

    @classmethod
    def choices(cls, site, number):
        for step, moment in list(site.moments.items())[-REACH:]:
            for app in site.running if has_releases(site, moment) else ():
                # A repeated restore cannot tell an operator's pause from its own.
                if moment.live.get(app.name) in app.releases and not app.is_paused:
                    yield {"app": app.name, "to": step}

    def script(self, site):
        return Script(f'colonnade restore {self.options(site)} --yes --to "$(cat moments/{self.to})"')

    def disturbs(self, site, app):
        return app == self.app

    def change(self, site):
        app, moment = site.apps[self.app], site.moments[self.to]
        site.data[self.app] = replace(moment.data[self.app].cut_during(self.period), files=site.data[self.app].files)
        app.go_live(moment.live[self.app], app.releases[moment.live[self.app]])
        app.in_maintenance = False
