"""What is done on a server once its packages are upgraded. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping

from colonnade.apply.unit_changes import readiness
from colonnade.components import discover
from colonnade.components.app.api import process_units
from colonnade.components.base.api import UNTIL_REBOOT
from colonnade.model.app import App
from colonnade.model.design import ServerDesign
from colonnade.model.plan import PREPARE, Change
from colonnade.model.resources import File, Unit
from colonnade.model.site import Role, Server, Site
from colonnade.onhost.lib.unit_names import first_name, is_worker
from colonnade.onhost.steps.plan_steps import RestartUnit, StopApp

# What every process uses from its start to its end, or what starts them all. Kernels are packages of their own.
REBOOT_AFTER = ("dbus-daemon", "libc6", "systemd")
KERNEL = "linux-image-"


def needs_reboot(package: str) -> bool:
    return package in REBOOT_AFTER or package.startswith(KERNEL)


def packages_of_units(design: ServerDesign) -> dict[str, tuple[str, ...]]:
    """Return for each unit how the names of the packages begin that its component excludes from nightly upgrades."""
    packages = {component: discover()[component].manual_upgrades for component, _ in design.components}
    return {unit.name: packages[component] for component, unit in design.all(Unit) if packages[component]}


def units_to_restart(outdated: Iterable[str]) -> tuple[str, ...]:
    """Return the units with old files that a patch may restart."""
    return tuple(name for name in outdated if not name.startswith(UNTIL_REBOOT))


def upgrade_changes(design: ServerDesign, packages: int, reboot: str) -> tuple[Change, ...]:
    """Return changes that install the updates, then ask the new daemons whether they accept their files."""
    server = design.server.name
    checks = [(file.path, file.check) for _, file in design.all(File) if file.check]
    return (
        Change(server, PREPARE, "upgrade", f"{packages} packages", step={"op": "upgrade", "reboot": bool(reboot)}),
        Change(server, PREPARE, "check", "configuration files", step={"op": "check", "checks": checks}),
    )


def outdated_apps(site: Site, outdated: Collection[str]) -> list[App]:
    """Returns the apps that need a new generation, because a worker or a process of theirs runs old files."""
    return [
        app
        for app in site.apps
        if any(is_worker(app.name, name) or first_name(name) in process_units(app) for name in outdated)
    ]


def before_reboot(site: Site, server: Server) -> tuple[Change, ...]:
    """Returns changes that let processes finish their work. A reboot would hang for so long, without a word."""
    apps = (app.name for app in site.apps if app.processes and server.has(Role.APP))
    steps = (StopApp(op="stop-app", app=app, forget=False) for app in apps)
    return tuple(Change(server.name, "app", "stop", step["app"], step=step) for step in steps)


def restart_changes(site: Site, design: ServerDesign, outdated: Collection[str]) -> tuple[Change, ...]:
    """Return restarts of the site's units in their order of start, then of the other units.

    Apps are left out: they get a new generation.
    """
    outdated = [name for name in outdated if not outdated_apps(site, [name])]
    units: Mapping[str, tuple[str, Unit]] = {unit.name: (component, unit) for component, unit in design.all(Unit)}
    ordered = [*(name for name in units if name in outdated), *sorted(set(outdated) - set(units))]
    return tuple(_restart_change(design.server.name, *units.get(name, (PREPARE, Unit(name)))) for name in ordered)


def _restart_change(server: str, component: str, unit: Unit) -> Change:
    step: RestartUnit = {"op": "restart", **readiness(unit)}
    return Change(server, component, "restart", unit.name, step=step)
