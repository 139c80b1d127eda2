"""Limits of connections that cannot be kept."""

from __future__ import annotations

from collections.abc import Iterator

from colonnade.components.shared.postgres.connections import least_limit, needed_connections, stated_connections
from colonnade.model.site import Site
from colonnade.spec.checks.problems import Problem


def problems(site: Site) -> Iterator[Problem]:
    needed, total = needed_connections(site), stated_connections(site)
    for app in site.apps:
        keys, least = ("apps", app.spec_name, "database", "connections"), least_limit(site, app.name)
        if app.database.connections and app.database.connections < least:
            yield Problem(keys, f"expected at least {least} for this many app servers", "raise it, or remove it")
        elif app.database.connections and total and needed > total:
            text = f"all apps and the site need {needed} connections, and max_connections is {total}"
            yield Problem(keys, text, "lower it, or remove max_connections from [postgres] settings")
