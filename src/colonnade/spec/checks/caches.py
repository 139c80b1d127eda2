"""What is wrong with the apps' caches, taken together."""

from __future__ import annotations

from collections.abc import Iterator

from colonnade.components.valkey.memory import shares, size
from colonnade.components.valkey.options import ValkeyOptions
from colonnade.model.site import Site
from colonnade.spec.checks.problems import Problem


def problems(site: Site) -> Iterator[Problem]:
    yield from _ports(site)
    yield from _memory(site)


def _ports(site: Site) -> Iterator[Problem]:
    """A port is derived from the app's name: one pair of names in 5000 has the same."""
    ports: dict[int, str] = {}
    for app in site.apps:
        first = ports.setdefault(app.cache_port, app.name)
        if first != app.name:
            text = f"its cache would have the port of {first}'s, {app.cache_port}"
            yield Problem(("apps", app.name), text, "choose another name: the port is derived from it", at_key=True)


def _memory(site: Site) -> Iterator[Problem]:
    """Where `[cache]` sets a limit, the apps' own ones must leave room for those without one."""
    limit = site.option(ValkeyOptions).max_memory
    if not limit:
        return
    needed = sum(shares(size(limit), site.apps).values())
    if needed > size(limit):
        text = f"{limit} is too little for the caches of all apps, which need {needed >> 20}mb"
        yield Problem(("cache", "max_memory"), text, "raise it, or lower max_memory in [apps.NAME.cache]")
