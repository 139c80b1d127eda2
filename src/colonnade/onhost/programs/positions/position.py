"""Tells app servers how far this server's PostgreSQL is, for consistent reads.

Each byte from a client is a question. The answer is a line: `primary TIMELINE FLUSHED_LSN`,
`replica TIMELINE REPLAYED_LSN` or `unknown`. It is never older than its question.
"""

from __future__ import annotations

import socket
import ssl
import threading
from contextlib import suppress
from typing import TypedDict

from colonnade.onhost.lib.own_files import read_settings, read_sql
from colonnade.onhost.lib.postgres_client import Client, NoAnswer

QUERY = read_sql(__name__, "position.sql")
UNKNOWN = b"unknown\n"
# A PostgreSQL that hangs holds one thread, not one for each client that comes back.
BUSY_SECONDS = 1
# Clients ask four times a second.
IDLE_SECONDS = 10

# Bytes of the WAL.
PAGE, PAGE_HEADER, SEGMENT, SEGMENT_HEADER = 8192, 24, 16 << 20, 40
FLUSH = "SELECT pg_logical_emit_message(false, 'colonnade', '', flush => true)"


class Settings(TypedDict):
    address: str
    port: int
    sockets: str
    certificate: str
    key: str


def main() -> None:
    settings: Settings = read_settings()
    database = Database(settings["sockets"], QUERY)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.minimum_version = ssl.TLSVersion.TLSv1_3
    tls.load_cert_chain(settings["certificate"], settings["key"])
    family = socket.AF_INET6 if ":" in settings["address"] else socket.AF_INET
    with socket.create_server((settings["address"], settings["port"]), family=family) as listener:
        while True:
            threading.Thread(target=serve, args=(listener.accept()[0], tls, database), daemon=True).start()


def serve(client: socket.socket, tls: ssl.SSLContext, database: Database) -> None:
    """Answers each byte from the client with the current WAL position, until the connection ends."""
    with suppress(OSError), client:
        client.settimeout(IDLE_SECONDS)
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with tls.wrap_socket(client, server_side=True) as connection:
            while connection.recv(1):
                connection.sendall(database.position())


def may_end_inside_record(flushed: int, inserted: int) -> bool:
    """Returns whether the last record may be flushed only in part, so that no replica can replay it yet."""
    # The WAL writer flushes whole pages.
    header = PAGE_HEADER if flushed % SEGMENT else SEGMENT_HEADER
    return flushed % PAGE == 0 and inserted - flushed > header


class Database:
    """One connection for all clients. Those that wait together share the next query."""

    def __init__(self, sockets: str, query: str) -> None:
        self._client, self._query = Client(host=sockets, application_name="colonnade-wal-position"), query
        self._lock = threading.Lock()
        self._started = 0
        """Queries so far."""
        self._answer = UNKNOWN

    def position(self) -> bytes:
        """Returns the role, timeline and WAL position from a query that began after this call, or UNKNOWN."""
        started_before = self._started
        if not self._lock.acquire(timeout=BUSY_SECONDS):
            return UNKNOWN
        try:
            if self._started == started_before:
                self._started += 1
                self._answer = UNKNOWN
                self._answer = self._ask()
            return self._answer
        finally:
            self._lock.release()

    def _ask(self) -> bytes:
        """Connects if needed and reads the position. Returns UNKNOWN after an error."""
        try:
            if not self._client.is_open:
                self._client.execute(self._query)
            return self._read()
        except NoAnswer:
            # PostgreSQL is down, and its own log says why.
            return UNKNOWN

    def _read(self) -> bytes:
        """Queries the position and formats it as a line. A primary first flushes WAL that may end inside a record."""
        cursor = self._client.execute("EXECUTE wal_position")
        if cursor.rowcount != 1:
            return UNKNOWN
        role, timeline, lsn, inserted = cursor.fetchone()
        if role == "primary" and may_end_inside_record(int(lsn), int(inserted)):
            self._client.execute(FLUSH)
        return f"{role} {timeline} {lsn}\n".encode()
