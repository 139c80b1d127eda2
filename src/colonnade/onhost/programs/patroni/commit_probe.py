"""The hang detector's probe: a write to the disk of the WAL, and a transaction. It runs in a thread of its own."""

from __future__ import annotations

import errno
import os
import socket
import struct
from contextlib import suppress
from threading import Thread

from colonnade.onhost.lib.files import flush, text_or_empty

# PostgreSQL's protocol, version 3.0. Peer authentication asks for no password.
STARTUP = struct.pack(">I", 3 << 16) + b"user\0postgres\0application_name\0colonnade-canary\0\0"
TERMINATE = b"X" + struct.pack(">I", 4)
READY = b"Z"
ERROR = b"E"


class Session:
    """A connection to PostgreSQL's socket, which logs in at its first query."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.connection = socket.socket(socket.AF_UNIX)
        self.is_logged_in = False

    def run(self, query: str) -> bool:
        """Returns whether the query has succeeded. Raises OSError if the connection fails."""
        if not self.is_logged_in:
            self.connection.connect(self.path)
            self.is_logged_in = self.exchange(b"", STARTUP)
        return self.is_logged_in and self.exchange(b"Q", query.encode() + b"\0")

    def exchange(self, kind: bytes, body: bytes) -> bool:
        """Sends a message, and reads until PostgreSQL is ready for the next. Returns whether there was no error."""
        self.connection.sendall(kind + struct.pack(">I", 4 + len(body)) + body)
        kinds: list[bytes] = []
        while READY not in kinds:
            answer, length = struct.unpack(">cI", self.receive(5))
            self.receive(length - 4)
            kinds.append(answer)
        return ERROR not in kinds

    def receive(self, size: int) -> bytes:
        """Returns exactly `size` bytes, or raises `ConnectionError`."""
        data = self.connection.recv(size, socket.MSG_WAITALL) if size else b""
        if len(data) < size:
            raise ConnectionError("PostgreSQL has closed the connection")
        return data

    def close(self) -> None:
        """Closes the connection. A thread that waits for an answer gets an error."""
        with suppress(OSError):
            self.connection.send(TERMINATE, socket.MSG_DONTWAIT)
        with suppress(OSError):
            self.connection.shutdown(socket.SHUT_RDWR)
        self.connection.close()


class Probe:
    """Starts at once. A write to a hung disk cannot be interrupted, so the thread stays until the disk is back."""

    def __init__(self, data: str, session: Session, query: str) -> None:
        self.has_succeeded = False
        self.has_disk_failed = False
        self.postmaster = ""
        self.first_status = ""
        self.thread = Thread(target=self.run, args=(data, session, query), daemon=True)
        self.thread.start()

    def run(self, data: str, session: Session, query: str) -> None:
        """Notes the postmaster's status, writes to the WAL disk, runs the query, and records whether it succeeded."""
        with suppress(OSError), open(f"{data}/postmaster.pid") as file:
            self.postmaster = file.readline().strip()
        self.first_status = text_or_empty(f"/proc/{self.postmaster}/status")
        try:
            write_to_disk(f"{data}/pg_wal")
        except OSError as error:
            self.has_disk_failed = error.errno in (errno.EIO, errno.EROFS)
        with suppress(OSError):
            self.has_succeeded = session.run(query)

    def wait(self, seconds: float) -> bool:
        """Waits for at most so many seconds. Returns whether the probe has ended, with or without an error."""
        self.thread.join(seconds)
        return not self.thread.is_alive()

    def postmaster_statuses(self) -> tuple[str, str]:
        """Returns the kernel's status of the postmaster at the probe's start, and now."""
        return self.first_status, text_or_empty(f"/proc/{self.postmaster}/status")


def write_to_disk(folder: str) -> None:
    """Writes a new modification time, which leaves no file behind."""
    os.utime(folder)
    flush(folder)
