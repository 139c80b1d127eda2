#!/usr/bin/python3
# managed by colonnade: change colonnade.toml and apply, not this file
"""Notes the requests that a worker has not begun to answer, in memory that the workers' watch can read.

The watch needs no help from the interpreter, which may be what hangs. See docs/design/hung-work.md.
"""

from __future__ import annotations

import ctypes
import faulthandler
import mmap
import os
import struct
import threading
import time
from collections.abc import Callable
from functools import cache
from http import HTTPStatus
from typing import Any

Application = Callable[..., Any]

NAME = "colonnade-scoreboard-1"
"""Workers outlive an upgrade of the watch, so another layout needs another name."""
HEADER = struct.Struct("=qd")
"""The worker's process ID, and the time until which the worker fails its health checks."""
ROW = struct.Struct("=dq?111s")
"""When a request began (0 in a free row), its thread (0 for ASGI), whether it may take long, its method and path."""
ROWS = 1024
SIZE = HEADER.size + ROWS * ROW.size
PRINT_ONE_STACK, PRINT_ALL_STACKS = 57, 58
"""Real-time signals of Linux."""
ALIVE_PATH = "/-/colonnade-alive"
"""The health check of an app without a health page. An answer needs the interpreter, and nothing of the app."""
SMALL_BODY = 32768
STANDARD_ERROR = 2
CLOSE_ON_EXEC = 1


def _shared_memory() -> mmap.mmap:
    """Returns memory that /proc shows as a file, or else private memory: no request may fail for the scoreboard."""
    try:
        # An app's own Python may be built without os.memfd_create.
        with open(ctypes.CDLL(None).memfd_create(NAME.encode(), CLOSE_ON_EXEC), "r+b") as file:
            file.truncate(SIZE)
            return mmap.mmap(file.fileno(), SIZE)
    except (OSError, ValueError):
        return mmap.mmap(-1, SIZE)


class Scoreboard:
    def __init__(self, pid: int) -> None:
        self.memory = _shared_memory()
        self.free_rows = list(range(HEADER.size, SIZE, ROW.size))
        faulthandler.register(PRINT_ONE_STACK, STANDARD_ERROR, all_threads=False)
        faulthandler.register(PRINT_ALL_STACKS, STANDARD_ERROR, all_threads=True)
        HEADER.pack_into(self.memory, 0, pid, 0)

    def is_leaving(self) -> bool:
        return bool(HEADER.unpack_from(self.memory)[1] > time.monotonic())

    def begin(self, request: str, thread: int, may_take_long: bool) -> int:
        """Notes a request, and returns its row, or 0 if no row is free."""
        try:
            row = self.free_rows.pop()
        except IndexError:
            return 0
        ROW.pack_into(self.memory, row, time.monotonic(), thread, may_take_long, request.encode(errors="replace"))
        return row

    def end(self, row: int) -> None:
        """Clears the row and frees it for another request. Does nothing for row 0."""
        if row:
            ROW.pack_into(self.memory, row, 0, 0, False, b"")
            self.free_rows.append(row)


@cache
def scoreboard_of(pid: int) -> Scoreboard:
    """Returns the scoreboard of this process. An application server may load the application before it forks."""
    return Scoreboard(pid)


def may_take_long(accept: str, length: str, transfer_encoding: str) -> bool:
    """Returns whether the proxies let a request outlast `timeout`: an event stream, or an upload."""
    return "text/event-stream" in accept or bool(transfer_encoding) or (length.isdecimal() and int(length) > SMALL_BODY)


def own_status(scoreboard: Scoreboard, path: str) -> HTTPStatus | None:
    """Returns the status with which the worker itself answers a request that is no visitor's, or None."""
    if scoreboard.is_leaving():
        return HTTPStatus.SERVICE_UNAVAILABLE
    return HTTPStatus.OK if path == ALIVE_PATH else None


def wsgi(application: Application) -> Application:
    """Wraps a WSGI app to record its requests in the scoreboard. It answers some health checks itself."""

    def noted(environ: dict[str, Any], start_response: Application) -> Any:
        scoreboard = scoreboard_of(os.getpid())
        if "HTTP_X_FORWARDED_FOR" not in environ and (status := own_status(scoreboard, environ["PATH_INFO"])):
            start_response(f"{status.value} {status.phrase}", [("Content-Length", "0")])
            return []
        headers = (environ.get(name, "") for name in ("HTTP_ACCEPT", "CONTENT_LENGTH", "HTTP_TRANSFER_ENCODING"))
        request = f"{environ['REQUEST_METHOD']} {environ['PATH_INFO']}"
        row = scoreboard.begin(request, threading.get_native_id(), may_take_long(*headers))
        try:
            return application(environ, start_response)
        finally:
            scoreboard.end(row)

    return noted


def asgi(application: Application) -> Application:
    """Wraps an ASGI app to record its requests in the scoreboard. It answers some health checks itself."""

    async def noted(scope: dict[str, Any], receive: Application, send: Application) -> Any:
        if scope["type"] != "http":
            return await application(scope, receive, send)
        scoreboard, by_name = scoreboard_of(os.getpid()), dict(scope["headers"])
        if b"x-forwarded-for" not in by_name and (status := own_status(scoreboard, scope["path"])):
            await send({"type": "http.response.start", "status": status.value, "headers": [(b"content-length", b"0")]})
            return await send({"type": "http.response.body"})
        names = (b"accept", b"content-length", b"transfer-encoding")
        headers = (by_name.get(name, b"").decode("latin-1") for name in names)
        row = scoreboard.begin(f"{scope['method']} {scope['path']}", 0, may_take_long(*headers))

        def end() -> None:
            nonlocal row
            scoreboard.end(row)
            row = 0

        async def send_and_end(message: dict[str, Any]) -> Any:
            end()
            return await send(message)

        try:
            return await application(scope, receive, send_and_end)
        finally:
            end()

    return noted
