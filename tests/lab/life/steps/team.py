"""Steps of a second operator and of a developer, with their own checkouts and keys: see the script `colleague`."""

from __future__ import annotations

from dataclasses import dataclass

from tests.lab.life import project
from tests.lab.life.step import APPLY, AS_COLLEAGUE, COLLEAGUE, AppStep, Script, Step

DEVELOPER = f"env PERSON=anna {COLLEAGUE}"
ANNAS_KEY = "anna/.colonnade/lab/id_ed25519.pub"
SHARED = ("deploy", "bad-deploy", "rollback", "downgrade", "run-job", "maintenance")
SHARED += ("set-secret", "rotate", "backup", "drain", "undrain")
"""The steps that either operator takes. The lab's machines belong to the first operator's folder. In a lab, `apply`
also reads no git history, and would take the next edit of a colleague's key for a stale checkout."""


@dataclass(frozen=True)
class Join(Step):
    name, commands, weight, seconds = "join", ("operators line", "apply"), 6, 4

    @classmethod
    def choices(cls, site, number):
        return [] if site.has_colleague else [{}]

    def script(self, site):
        line = f"{AS_COLLEAGUE} colonnade operators line colleague --ssh-key .colonnade/lab/id_ed25519.pub >line"
        return Script(APPLY, [f"{COLLEAGUE} new", line, 'sed -i "1a operators.$(cat line)" colonnade.toml'])

    def change(self, site):
        site.has_colleague = True


@dataclass(frozen=True)
class ColleagueStep(Step):
    @classmethod
    def choices(cls, site, number):
        return [{}] if site.has_colleague else []


@dataclass(frozen=True)
class BothChange(ColleagueStep):
    """The colleague applies a secret and a key of the spec. The first operator has not pulled, and sets a secret."""

    name, commands, weight = "both-change", ("secrets merge",), 2

    def script(self, site):
        before = [
            f"{COLLEAGUE} pull",
            f"echo {self.number} | {AS_COLLEAGUE} colonnade secrets set TOKEN -e lab",
            f"{AS_COLLEAGUE} {project.set_key(None, 'ssh.timeout', str(project.SSH_TIMEOUT + self.number))}",
            f"{AS_COLLEAGUE} {APPLY}",
            f"echo {self.number} | colonnade secrets set UNUSED -e lab",
            f"{COLLEAGUE} refused 'it lacks the change of' {APPLY}",
            "colonnade secrets merge colleague/.colonnade/lab/colonnade.secrets.age -e lab",
            f"{COLLEAGUE} refused 'lacks changes that were applied' {APPLY}",
            "cp colleague/colonnade.toml colonnade.toml",
        ]
        return Script(APPLY, before, ["colonnade secrets get UNUSED -e lab"])

    def expected_output(self, site):
        return rf"(?m)^{self.number}$"

    def change(self, site):
        site.token = str(self.number)


@dataclass(frozen=True)
class RemoveColleague(ColleagueStep):
    name, commands, weight, seconds = "remove-colleague", ("operators remove",), 0.7, 60
    restarts_daemons = True

    def script(self, site):
        locked_out = f"{COLLEAGUE} refused 'login as root was refused' {AS_COLLEAGUE} colonnade events -e lab"
        command = "colonnade operators remove colleague --secret-key replace -e lab --yes"
        return Script(command, [f"{COLLEAGUE} pull"], [locked_out])

    def change(self, site):
        site.has_colleague = False
        for app in site.apps.values():
            app.key = self.number


@dataclass(frozen=True)
class DeveloperVisit(AppStep):
    """A developer gets a line, deploys with that key alone, leaves a detached command running, and is removed."""

    name, commands, weight = "developer", ("apply", "deploy", "exec"), 2

    def script(self, site):
        app, options = site.apps[self.app], self.options(site)
        before = [
            f"{DEVELOPER} new",
            rf"""sed -i "/^\[apps.{app.spec_name}\]/a developers.anna = '$(cat {ANNAS_KEY})'" colonnade.toml""",
            APPLY,
            project.write_release(site, self.app, self.number),
            f"{DEVELOPER} pull",
            f"{DEVELOPER} run env BUILD_TOKEN=0 colonnade deploy {options}",
            f"{DEVELOPER} run colonnade exec {options} --detach -- sleep 3000",
            project.remove_key(app, "developers.anna"),
        ]
        after = [
            f"{DEVELOPER} refused 'was refused' {DEVELOPER} run colonnade exec {options} -- true",
            f"colonnade releases {options}",
        ]
        return Script(f"{APPLY} 2>&1", before, after)

    def expected_output(self, site):
        return r"(?s)stopped colonnade-\S+ of anna.*secrets rotate.*WHERE LIVE\n\S+ +\S+ +anna "

    def change(self, site):
        site.deploy(self.app, self.number)
