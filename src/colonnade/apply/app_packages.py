"""The Debian packages that apps name, and which of them a server lacks. Pure.

They are no resources of a design, so a lab's image never has them: an app that forgets one fails in the lab too.
"""

from __future__ import annotations

from collections.abc import Iterator

from colonnade.model.actual import Actual
from colonnade.model.layout import Layout
from colonnade.model.plan import PREPARE, Change
from colonnade.model.site import Role, Site
from colonnade.onhost.steps.plan_steps import InstallAppPackages


def missing_app_packages(site: Site, server: str, actual: Actual) -> dict[str, str]:
    """Returns the key of the spec for each package that the server lacks. Every app server has every app's code."""
    apps = site.apps if site.by_name[server].has(Role.APP) else ()
    keys = {name: f"apps.{app.spec_name}.packages" for app in reversed(apps) for name in app.packages}
    return {name: keys[name] for name in sorted(keys.keys() - actual.packages - actual.provided)}


def protected_packages(layout: Layout, actual: Actual) -> list[str]:
    """Returns how the names of the packages begin that only `patch` may upgrade. A new server has none."""
    return list(layout.manual_upgrades) if actual.manifest["units"] else []


def app_package_changes(layout: Layout, server: str, actual: Actual) -> Iterator[Change]:
    if keys := missing_app_packages(layout.site, server, actual):
        step = InstallAppPackages(op="install-for-apps", keys=keys, protected=protected_packages(layout, actual))
        yield Change(server, PREPARE, "install", " ".join(keys), step=step)
