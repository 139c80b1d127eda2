"""Where an app reaches its cache through a Unix socket of the local proxy."""

from __future__ import annotations

from colonnade.components.shared.postgres.clients import PROXY_SOCKETS
from colonnade.model.app import App


def cache_folder(app: App) -> str:
    """Return the folder of the socket. Only the app's group may enter, as only the app may reach the cache's port."""
    return f"{PROXY_SOCKETS}/cache-{app.name}"


def cache_socket(app: App) -> str:
    return f"{cache_folder(app)}/valkey.sock"
