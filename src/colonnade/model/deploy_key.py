"""What a deploy key and the servers agree on. docs/design/deploy-keys.md"""

from __future__ import annotations

from typing import Any

from colonnade.model.app import App
from colonnade.model.site import Site

PLACEMENT = "servers, dedicated or once"
CLOCK = "date +%s.%N"


def terms(site: Site, app: App) -> dict[str, Any]:
    """Returns the keys of the spec for which servers use the applied values, whatever a deploy key's checkout has."""
    app_keys = {
        "workers": app.workers,
        "processes": {process.name: process.count for process in app.processes},
        "migrate": app.migrate,
        "migrate_limit": app.migrate_limit,
        "collect": app.collect,
        "static": app.static,
        "host": site.host_of(app),
        "health": app.health,
        "warm": list(app.warm),
    }
    placement = {
        "dedicated": [server.name for server in site.servers if server.dedicated],
        "servers": list(app.servers),
        "processes": {p.name: [list(p.servers), p.once] for p in app.processes if p.servers or p.once},
    }
    return {
        **({PLACEMENT: placement} if any(placement.values()) else {}),
        "servers": {server.name: sorted(server.roles) for server in site.servers},
        f"the runtime of {app.name}": app.runtime,
        **{f"apps.{app.name}.{key}": value for key, value in app_keys.items()},
    }


def drain_step(action: str, server: str, generation: int) -> str:
    """Returns the name of a web server's script that drains or undrains these workers."""
    return f"{action} {server} {generation}"
