"""Before 0.4, `apply` started an app's units itself. Now they belong to a generation. Pure."""

from __future__ import annotations

from dataclasses import replace

from colonnade.model.actual import Actual
from colonnade.model.site import Site
from colonnade.upgrade.steps.app_units import older_units, without_app


def has_app_units(site: Site, server: Actual) -> bool:
    """Returns whether the server's manifest has units of an app of the spec. A plan stops those of other apps."""
    return any(older_units(app.name, server.manifest["units"]) for app in site.apps)


def without_app_units(site: Site, server: Actual) -> Actual:
    """Returns the server as it is once generations have the units of the spec's apps."""
    manifest = dict(server.manifest)
    for app in site.apps:
        if older_units(app.name, manifest["units"]):
            manifest = without_app(app.name, manifest)
    return replace(server, manifest=manifest)
