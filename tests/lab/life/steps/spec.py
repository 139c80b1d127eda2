"""Steps that change the spec or the secrets, and apply them."""

from __future__ import annotations

import re
from dataclasses import dataclass, replace

from tests.lab.life import project
from tests.lab.life.model import APP_SETTINGS, NAMES, SITE_SETTINGS, App
from tests.lab.life.step import APPLY, AppStep, Script, Step

# An app that loads a model or warms a cache. It stays below the spec's `start`.
SLOW_BOOT = 75


@dataclass(frozen=True)
class Create(Step):
    """The first step of every life."""

    name, commands, changes_machines = "create", ("lab up", "secrets set"), True
    servers: int = 3
    apps: int = 2
    bucket: bool = False

    @classmethod
    def choices(cls, site, number):
        return (
            []
            if site.apps
            else [{}, {}, {"apps": 1}, {"servers": 1}, {"servers": 1, "apps": 1}, {"servers": 1, "bucket": True}]
        )

    def script(self, site):
        site = self.result(site)
        before = [project.write_site(site)]
        for app in site.running:
            before += [*project.write_app(site, app), project.write_release(site, app.name, self.number)]
        secrets = [f"echo 0 | colonnade secrets set {name} -e lab" for name in ("TOKEN", "BUILD_TOKEN")]
        return Script("colonnade lab up", [*before, *secrets, "colonnade lab down"])

    def change(self, site):
        site.servers, site.has_bucket = site.servers[: self.servers], self.bucket
        for name in NAMES[: self.apps]:
            site.apps[name] = App(name, name)
            site.deploy(name, self.number)


@dataclass(frozen=True)
class SetVariable(AppStep):
    name, commands, weight, seconds = "set-variable", ("apply",), 3, 20
    variable: str
    value: int

    @classmethod
    def choices(cls, site, number):
        values = [("COLOUR", number)] * 4 + [("BOOT_SECONDS", 0), ("BOOT_SECONDS", 2)]
        values += [] if "slow-boot" in site.without else [("BOOT_SECONDS", SLOW_BOOT)]
        return [{"app": app.name, "variable": name, "value": value} for app in site.running for name, value in values]

    def script(self, site):
        return Script(APPLY, [project.set_key(site.apps[self.app], f"env.{self.variable}", f'"{self.value}"')])

    def change(self, site):
        site.apps[self.app].variables[self.variable] = str(self.value)

    def undoing(self, site):
        is_slow = (self.variable, self.value) == ("BOOT_SECONDS", SLOW_BOOT)
        return replace(self, number=self.number + 1, value=0, interrupt=0.0) if is_slow else None


@dataclass(frozen=True)
class BadValue(AppStep):
    """Gives a variable a value with which the app's workers do not start."""

    name, commands, weight, seconds = "bad-value", ("apply",), 1.5, 15
    must_fail, leaves_plan = True, True

    def script(self, site):
        return Script(APPLY, [project.set_key(site.apps[self.app], "env.BOOT_SECONDS", '"never"')])

    def restarts(self):
        return {(self.app, "worker"): False}

    def undoing(self, site):
        value = int(site.apps[self.app].variables["BOOT_SECONDS"])
        return SetVariable(self.number + 1, self.app, "BOOT_SECONDS", value)


@dataclass(frozen=True)
class SetSecret(Step):
    name, commands, weight, seconds = "set-secret", ("secrets set", "apply"), 1.5, 20

    def script(self, site):
        return Script(APPLY, [f"echo {self.number} | colonnade secrets set TOKEN -e lab"])

    def change(self, site):
        site.token = str(self.number)


@dataclass(frozen=True)
class SetAppKey(AppStep):
    """Gives a key of an app its other value."""

    name, commands, weight, seconds = "set-app-key", ("apply",), 3, 15
    key: str

    @classmethod
    def choices(cls, site, number):
        keys = [key for key in APP_SETTINGS if key.partition(".")[0] not in site.without]
        return [{"app": app.name, "key": key} for app in site.running for key in keys]

    @property
    def restarts_daemons(self):
        return self.key == "database.connections"

    def value(self, site):
        return next(value for value in APP_SETTINGS[self.key] if value != site.apps[self.app].settings[self.key])

    def script(self, site):
        return Script(APPLY, [project.set_key(site.apps[self.app], self.key, self.value(site))])

    def change(self, site):
        site.apps[self.app].settings[self.key] = self.value(site)


@dataclass(frozen=True)
class SetSiteKey(Step):
    """Gives a key of the site its other value."""

    name, commands, weight, seconds = "set-site-key", ("apply",), 2, 15
    restarts_daemons = True
    key: str

    @classmethod
    def choices(cls, site, number):
        return [{"key": key} for key in SITE_SETTINGS]

    def value(self, site):
        return next(value for value in SITE_SETTINGS[self.key] if value != site.settings[self.key])

    def script(self, site):
        return Script(APPLY, [project.set_key(None, self.key, self.value(site))])

    def change(self, site):
        site.settings[self.key] = self.value(site)


@dataclass(frozen=True)
class AddApp(AppStep):
    """Adds a new app, or brings a removed app back, and deploys it."""

    name, commands, weight, seconds = "add-app", ("apply", "deploy"), 2, 30
    # PostgreSQL restarts, because max_connections changes.
    restarts_daemons = True

    @classmethod
    def choices(cls, site, number):
        return [{"app": name} for name in NAMES if name not in [app.name for app in site.running]]

    def added(self, site):
        return site.apps.get(self.app) or App(self.app, self.app, key=self.number)

    def script(self, site):
        app = self.added(site)
        before = [*project.write_app(site, app), project.write_release(site, app.name, self.number)]
        return Script(APPLY, before, [f"colonnade deploy -e lab --app {app.spec_name}"])

    def change(self, site):
        site.apps[self.app] = replace(self.added(site), in_spec=True)
        site.deploy(self.app, self.number)


@dataclass(frozen=True)
class RenameApp(AppStep):
    """Changes the name of the app's table, and adds only what `apply` then asks for."""

    name, commands = "rename-app", ("apply",)

    def new_name(self):
        return f"{self.app}{self.number}"

    def script(self, site):
        old = site.apps[self.app].spec_name
        return Script(APPLY, [project.edit(rf"s/^\[apps.{old}\]/[apps.{self.new_name()}]/")])

    def advice(self, site, error):
        lines = re.findall(r'write (stored_as = "\w+") in', error)
        return [project.edit(rf"/^\[apps.{self.new_name()}\]/a {line}") for line in lines]

    def change(self, site):
        site.apps[self.app].spec_name = self.new_name()


@dataclass(frozen=True)
class RemoveApp(AppStep):
    name, commands, seconds = "remove-app", ("apply",), 20
    restarts_daemons = True

    @classmethod
    def choices(cls, site, number):
        # The manual does not say whether an app that comes back still has its maintenance page.
        return [{"app": app.name} for app in site.running if len(site.running) > 1 and not app.in_maintenance]

    def script(self, site):
        journal = '''"journalctl --namespace='*' --since=@$(cat began) -o cat"'''
        errors = f"grep 'a process of {self.app} cannot work' journal >&2"
        # Its processes must have stopped before it lost its database.
        after = [f"ssh -F ssh_config {server} {journal} >journal; ! {errors}" for server in site.up]
        return Script(APPLY, [project.remove_table(site.apps[self.app]), "date +%s >began"], after)

    def disturbs(self, site, app):
        return app == self.app or super().disturbs(site, app)

    def change(self, site):
        site.apps[self.app].in_spec = False


@dataclass(frozen=True)
class Rotate(Step):
    name, commands, weight, seconds = "rotate", ("secrets rotate",), 2, 40
    kind: str
    app: str = ""

    @classmethod
    def choices(cls, site, number):
        own = [{"kind": kind, "app": app.name} for app in site.running for kind in ("database", "cache", "key")]
        return [*own, {"kind": "ca"}, {"kind": "all"}]

    @property
    def restarts_daemons(self):
        return not self.app

    def script(self, site):
        app = f" {site.apps[self.app].spec_name}" if self.app else ""
        choice = " --secret-key replace" if self.kind == "all" else ""
        return Script(f"colonnade secrets rotate {self.kind}{app}{choice} -e lab --yes")

    def change(self, site):
        for app in site.apps.values():
            if self.kind == "all" or (self.kind, self.app) == ("key", app.name):
                app.key = self.number
