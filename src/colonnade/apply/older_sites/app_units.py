"""Before 0.4, `apply` started an app's units itself. Now they belong to a generation. Pure."""

from __future__ import annotations

from dataclasses import replace

from colonnade.model.actual import Actual
from colonnade.model.plan import PREPARE, Change
from colonnade.model.site import Role, Site
from colonnade.onhost.steps.older_apps import older_job_files, older_units
from colonnade.onhost.steps.plan_steps import AdoptApp


def adopt_apps(site: Site, server: str, actual: Actual) -> tuple[list[Change], Actual]:
    """Returns the changes that hand the units over, and the server as it is after them. They come before all others."""
    changes, units, files = [], dict(actual.manifest["units"]), dict(actual.manifest["files"])
    for app in site.apps if site.by_name[server].has(Role.APP) else ():
        if older := older_units(app.name, units):
            step = AdoptApp(op="adopt-app", app=app.name)
            changes.append(Change(server, PREPARE, "adopt", f"units of {app.name}", step=step))
            units = {name: entry for name, entry in units.items() if name not in older}
            files = {path: entry for path, entry in files.items() if path not in older_job_files(app.name, files)}
    return changes, replace(actual, manifest={**actual.manifest, "units": units, "files": files}) if changes else actual
