"""uvicorn as the dashboard needs it."""

from __future__ import annotations

import socket
from collections.abc import Iterator
from contextlib import contextmanager

import uvicorn
from starlette.types import ASGIApp

from colonnade.errors import UserError
from colonnade.observe.dashboard.live_updates import LiveUpdates


@contextmanager
def open_socket(address: str, port: int) -> Iterator[socket.socket]:
    """Listen before the server starts, so that the port is known, and a port that is taken is a plain error."""
    opened = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
    with opened:
        opened.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            opened.bind((address, port))
            opened.listen()
        except OSError as error:
            raise UserError("", f"cannot listen on {address}:{port}: {error.strerror}", "another --port") from error
        yield opened


class Server(uvicorn.Server):
    """Ends the streams of open pages before it waits for their connections."""

    def __init__(self, config: uvicorn.Config, hub: LiveUpdates) -> None:
        super().__init__(config)
        self._hub = hub

    async def shutdown(self, sockets: list[socket.socket] | None = None) -> None:
        """Ends the streams of open pages, and then shuts uvicorn down."""
        self._hub.end()
        await super().shutdown(sockets)


def server(app: ASGIApp, hub: LiveUpdates, **options: object) -> Server:
    """Logs no requests: their paths hold the token."""
    config = uvicorn.Config(
        app,
        lifespan="off",
        http="h11",
        ws="none",
        access_log=False,
        log_level="warning",
        server_header=False,
        timeout_graceful_shutdown=2,
        **options,  # type: ignore[arg-type]
    )
    return Server(config, hub)
