"""A unix socket here whose connections come out on a server, for as long as that server can be reached."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import cast

import asyncssh

from colonnade.errors import UserError
from colonnade.model.site import Access, Server
from colonnade.onhost.lib.time_limit import wait_at_most
from colonnade.onhost.steps.relay import CLOSE, DATA, OPEN, READY, frame, frames, relay
from colonnade.remote.agent import COMMAND, payload
from colonnade.remote.connection import Remote, connect
from colonnade.remote.greeting import GreetingFilter

# The port is only a part of the socket's name: libpq's convention, which asyncpg follows.
PORT = 6432
# Between two attempts to reach a server. A login that fails costs it nothing; sshd shuts out whom it sees too often.
PAUSE = 1.0
# From login to the relay's first word; 0.2 s on an idle server.
READY_SECONDS = 10.0

Target = str | tuple[str, int]


@dataclass(eq=False)
class SqlRelay:
    """Keeps one process on the server. `up` tells whether connections made here come out there now."""

    server: Server
    access: Access
    target: Target
    """On the server: address and port, or a unix socket."""
    folder: Path
    """Holds the socket. Only the operator's own user may enter it: a connection here is one to the database."""
    user: str = "root"
    """Who makes the connection on the server."""
    up: asyncio.Event = field(default_factory=asyncio.Event)
    _requested: asyncio.Event = field(default_factory=asyncio.Event)
    _link: Link | None = None
    _remote: Remote | None = None

    def disconnect(self) -> None:
        """Drops the connection to a server that is about to be lost. Clients pause until `reconnect`."""
        self._requested.clear()
        if self._remote:
            self._remote.connection.abort()

    def reconnect(self) -> None:
        """Lets the relay connect again, because the server is back or will be soon."""
        self._requested.set()

    @property
    def command(self) -> str:
        """Returns the command that starts the relay on the server, as its user."""
        return COMMAND if self.user == "root" else f"runuser -u {self.user} -- {COMMAND}"

    async def keep_connected(self) -> None:
        """Keeps a relay running on the server, and connects again whenever it ends."""
        while True:
            await self._requested.wait()
            with suppress(UserError, OSError, asyncssh.Error, TimeoutError):
                await self._serve()
            await asyncio.sleep(PAUSE)

    async def _serve(self) -> None:
        """Connects, starts the relay, and keeps `up` set until the link ends."""
        async with connect(self.server, self.access) as remote:
            try:
                self._remote = remote
                self._link = link = await start(remote, self.command, payload(relay, self.target))
                await wait_at_most(link.ready.wait(), READY_SECONDS)
                if self._requested.is_set():
                    self.up.set()
                    await link.ended.wait()
            finally:
                self.up.clear()
                self._link = self._remote = None
                # Closed without a handshake, which would wait for an end that may be gone.
                remote.connection.abort()

    def accept(self) -> Carried:
        """Returns the protocol that carries a new local connection over the present link."""
        return Carried(self._link)


@asynccontextmanager
async def open_relay(relay: SqlRelay) -> AsyncIterator[SqlRelay]:
    """Listens, and keeps the server reached until the end."""
    relay.folder.mkdir(mode=0o700, exist_ok=True)
    listening = await asyncio.get_running_loop().create_unix_server(relay.accept, relay.folder / f".s.PGSQL.{PORT}")
    relay.reconnect()
    keeping = asyncio.create_task(relay.keep_connected())
    try:
        yield relay
    finally:
        keeping.cancel()
        await asyncio.gather(keeping, return_exceptions=True)
        listening.close()


class Link(asyncssh.SSHClientSession[bytes]):
    """Lives as long as its process on the server."""

    def __init__(self, output: GreetingFilter) -> None:
        self._output = output
        self.ready = asyncio.Event()
        self.ended = asyncio.Event()
        self.error = b""
        """What the process said on standard error."""
        self._buffer = bytearray()
        self._carried: dict[int, asyncio.Transport] = {}
        self._opened = 0
        self._channel: asyncssh.SSHClientChannel[bytes] | None = None

    def connection_made(self, chan: asyncssh.SSHClientChannel[bytes]) -> None:
        self._channel = chan

    def connection_lost(self, exc: Exception | None) -> None:
        """Aborts all carried connections, so that a client that waits for an answer gets an error at once."""
        self._channel = None
        carried, self._carried = self._carried, {}
        for transport in carried.values():
            transport.abort()
        self.ended.set()

    def data_received(self, data: bytes, datatype: int | None) -> None:
        """Passes the relay's frames to the connections that they belong to."""
        if datatype == asyncssh.EXTENDED_DATA_STDERR:
            self.error += data
            return
        self._buffer += self._output.output_in(data)
        for kind, channel, body in frames(self._buffer):
            if kind == READY:
                self.ready.set()
            elif kind == DATA and channel in self._carried:
                self._carried[channel].write(body)
            elif kind == CLOSE and channel in self._carried:
                self._carried.pop(channel).close()

    def open(self, transport: asyncio.Transport) -> int:
        """Opens a channel for a local connection, and returns its number."""
        self._opened += 1
        self._carried[self._opened] = transport
        self._send(frame(OPEN, self._opened))
        return self._opened

    def pass_on(self, channel: int, data: bytes) -> None:
        self._send(frame(DATA, channel, data))

    def close(self, channel: int) -> None:
        """Forgets a channel, and tells the relay to close it."""
        if self._carried.pop(channel, None):
            self._send(frame(CLOSE, channel))

    def _send(self, data: bytes) -> None:
        if self._channel:
            self._channel.write(data)


class Carried(asyncio.Protocol):
    """One connection made here."""

    def __init__(self, link: Link | None) -> None:
        self._link = link
        self._number = 0

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Opens a channel for the new connection, or aborts it if there is no link."""
        connected = cast(asyncio.Transport, transport)
        if self._link is None or self._link.ended.is_set():
            connected.abort()
        else:
            self._number = self._link.open(connected)

    def data_received(self, data: bytes) -> None:
        if self._link:
            self._link.pass_on(self._number, data)

    def connection_lost(self, exc: Exception | None) -> None:
        if self._link:
            self._link.close(self._number)


async def start(remote: Remote, command: str, payload: bytes) -> Link:
    """Runs the relay; asyncssh.Error when the channel cannot be opened."""
    output = GreetingFilter(remote.greeting, remote.command(command))
    channel, link = await remote.connection.create_session(lambda: Link(output), output.command, encoding=None)
    channel.write(payload)
    return cast(Link, link)
