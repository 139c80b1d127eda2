"""No two listeners of a server have the same port. Those of an app's workers follow from its place in the spec."""

from __future__ import annotations

from colonnade.components import discover
from colonnade.errors import UserError
from colonnade.model.layout import Listener
from colonnade.model.site import Site


def require_distinct_ports(site: Site) -> None:
    """UserError names both. Not part of the design: `status` and `drain` must work on a site that has such a pair."""
    holders: dict[tuple[str, str, int], Listener] = {}
    for server in site.servers:
        offers = (offer for c in discover().values() if c.on(server) for offer in c.listen(site, server))
        for listener in (offer for offer in offers if isinstance(offer, Listener)):
            holder = holders.setdefault((server.name, listener.protocol, listener.port), listener)
            if (holder.component, holder.name) != (listener.component, listener.name):
                raise _collision(holder, listener)


def _collision(first: Listener, second: Listener) -> UserError:
    problem = f"port {first.port} is needed by {_title(first)} and by {_title(second)}; nothing was changed"
    app = next((listener.name for listener in (first, second) if listener.component == "app"), None)
    hint = f"give {app} fewer workers, or run the role app on servers of its own" if app else "change one in the spec"
    return UserError(first.server, problem, hint)


def _title(listener: Listener) -> str:
    return f"a worker of {listener.name}" if listener.component == "app" else f"{listener.component} ({listener.name})"
