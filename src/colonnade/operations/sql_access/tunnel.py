"""A port on the operator's computer that leads to an app's database.

Every user of that computer can connect to the port. So the tunnel asks for a password of its own, which ends with it.
"""

from __future__ import annotations

import asyncio
import hmac
import os
import secrets
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field

from colonnade.components.shared.postgres.clients import PORTS, Client, app_logins
from colonnade.components.shared.postgres.readers import TUNNEL_ROLE, tunnel_purpose
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.vault import Login
from colonnade.onhost.lib.time_limit import wait_at_most
from colonnade.operations.session import Session
from colonnade.operations.sql_access import protocol
from colonnade.operations.sql_access.gateway import BROKEN, LOGIN_SECONDS, Destination, Gateway, open_gateway
from colonnade.remote.channels import Process
from colonnade.remote.connection import PIECE
from colonnade.remote.ssh_library import asyncssh

LOCALHOST = "127.0.0.1"


async def run_tunnel(session: Session, app: App, port: int, on_open: Callable[[str], None], *, read_only: bool) -> None:
    """Serves until it is cancelled. `on_open` gets the URL, after a login through the tunnel's servers has worked."""
    destination = destination_of(session.layout(), app, read_only=read_only)
    async with open_gateway(session) as gateway:
        await gateway.require_login(destination)
        tunnel = Tunnel(gateway, destination, app.name)
        try:
            listener = await asyncio.start_server(tunnel.serve, LOCALHOST, port)
        except OSError as error:
            problem = f"cannot listen on {LOCALHOST}:{port}: {os.strerror(error.errno or 0)}"
            raise UserError("db tunnel", problem, "another --port") from error
        try:
            on_open(tunnel.url(listener.sockets[0].getsockname()[1]))
            await asyncio.Event().wait()
        finally:
            listener.close()


def destination_of(layout: Layout, app: App, *, read_only: bool) -> Destination:
    """Returns the port, login and database to which a tunnel leads. A read-only tunnel has a role of its own."""
    if read_only:
        login = Login(TUNNEL_ROLE, layout.vault.password(tunnel_purpose(app.name)))
        return Destination(PORTS[Client.SESSIONS], login, f"{app.name}_replica")
    return Destination(PORTS[Client.SESSIONS], app_logins(layout)[app.name][0], app.name)


@dataclass(frozen=True)
class Tunnel:
    gateway: Gateway
    destination: Destination
    database: str
    """As clients name it."""
    password: str = field(default_factory=lambda: secrets.token_hex(16), repr=False)

    def url(self, port: int) -> str:
        """Returns the URL with which a client connects to the tunnel."""
        return f"postgresql://{self.database}:{self.password}@{LOCALHOST}:{port}/{self.database}"

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Serves one client."""
        # asyncio would print a traceback for each client that is still connected at Ctrl-C.
        with suppress(*BROKEN, asyncio.CancelledError):
            try:
                await self._serve(reader, writer)
            except UserError as error:
                writer.write(bytes(protocol.fatal(protocol.CANNOT_CONNECT, str(error))))
            finally:
                writer.close()

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Serves one client: checks its password, opens a session on the site, and carries the bytes both ways."""
        first = await wait_at_most(_decline_encryption(reader, writer), LOGIN_SECONDS)
        if first.code == protocol.CANCEL:
            await self.gateway.cancel(self.destination, first)
            return
        writer.write(bytes(protocol.ASK_FOR_PASSWORD))
        password = await wait_at_most(protocol.read_message(reader), LOGIN_SECONDS)
        refusal = self._refusal(first, password)
        if refusal:
            writer.write(bytes(refusal))
            return
        process, answers = await self.gateway.open(self.destination, first)
        writer.writelines(map(bytes, answers))
        await _carry(reader, writer, process)

    def _refusal(self, first: protocol.Message, password: protocol.Message) -> protocol.Message | None:
        """Returns the error for a wrong password or database, or None if the client may connect."""
        if not hmac.compare_digest(bytes(password), bytes(protocol.password_message(self.password))):
            return protocol.fatal(protocol.WRONG_PASSWORD, "wrong password: each run of the tunnel prints a new URL")
        if protocol.parameters_of(first).get(b"database") not in (None, self.database.encode()):
            return protocol.fatal(
                protocol.NO_SUCH_DATABASE, f'this tunnel leads only to the database "{self.database}"'
            )
        return None


async def _decline_encryption(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> protocol.Message:
    """Returns a client's first message that does not ask for encryption."""
    first = await protocol.read_first(reader)
    while first.code in (protocol.WANTS_TLS, protocol.WANTS_GSS):
        writer.write(b"N")
        await writer.drain()
        first = await protocol.read_first(reader)
    return first


async def _carry(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, process: Process) -> None:
    """Copies in both directions until the server ends the session, as it does after the client has left."""
    sending = asyncio.create_task(_copy(reader, process.stdin))
    try:
        await _copy(process.stdout, writer)
    finally:
        sending.cancel()
        process.close()


async def _copy(
    source: asyncio.StreamReader | asyncssh.SSHReader[bytes], target: asyncio.StreamWriter | asyncssh.SSHWriter[bytes]
) -> None:
    """Copies a stream until it ends or breaks, and then closes the target's direction."""
    with suppress(*BROKEN):
        while piece := await source.read(PIECE):
            target.write(piece)
            await target.drain()
    with suppress(*BROKEN):
        target.write_eof()
