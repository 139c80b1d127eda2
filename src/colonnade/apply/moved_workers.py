"""Apps whose workers get other ports, since those depend on the order of the apps in the spec. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from colonnade.model.actual import Actual
from colonnade.model.layout import Layout


def moved_workers(layout: Layout, actual: Mapping[str, Actual]) -> Iterator[str]:
    """Web servers look for them at the new port before they are there."""
    for app in layout.site.apps:
        first = min(listener.port for listener in layout.listeners_of("app", app.name))
        ports = {state.facts.worker_ports.get(app.name, first) for state in actual.values()}
        if ports - {first}:
            move = f"{app.name} does not serve until its workers have restarted: they move to port {first}"
            yield f"{move}, since other apps come before it than at the last apply. Add apps last to avoid this"
