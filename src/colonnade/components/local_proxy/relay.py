"""The relay: a section of an app server's local proxy that ends TLS for the workers of a `command` or an image.

Templates have this module as `relay`.
"""

from __future__ import annotations

from colonnade.components.local_proxy.paths import CA
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.site import Server, host_port

PORT = 8448
SOCKET = "/run/colonnade-endpoints/relay"
APP_HEADER, WORKER_HEADER, PAUSE_HEADER, RESULT_HEADER = (
    f"X-Colonnade-Relay-{name}" for name in ("App", "Worker", "Pause", "Result")
)
REFUSED = 425
"""The relay's answer if the worker has not accepted the connection. It is a status after which HAProxy can retry."""
PAUSE_MILLISECONDS, TRIES = 250, 10
"""A request may be refused for 2.5 s. The health checks take stopped workers out within 1.2 s."""


def is_relayed(layout: Layout, app: App) -> bool:
    """Returns whether web servers reach workers of the app through relays."""
    return False in layout.tls_variants(app) and not layout.site.has_one_server


def through_relay(server: Server, port: int, *, is_own: bool) -> str:
    """Returns the address and options of HAProxy's server line for the worker that has this port on the server."""
    tls = f"{host_port(server.address, PORT)} ssl verify required ca-file {CA} verifyhost {server.name} alpn http/1.1"
    target = f"unix@{SOCKET}" if is_own else tls
    # A check without a request only connects, so it can go to the worker itself.
    return f"{target} addr {server.address} port {port}"
