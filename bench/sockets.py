"""How many WebSockets stay open through one load balancer, and the memory that each takes."""

from __future__ import annotations

import errno
import resource
import socket
import ssl
from collections import Counter
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

from bench.lab_site import why_not
from bench.processor_time import group_of
from bench.row import Row, at_least, skipped
from colonnade.cli.common.session import Session, open_session
from colonnade.cli.lab import spec_of
from colonnade.lab import processes

TARGET = "open WebSockets on one load balancer"
AIM = 50_000
# Files of a proxy for listeners, checks and logs.
RESERVED = 200
AT_ONCE, PATIENCE = 8, 5.0
UPGRADE = (
    "GET {path} HTTP/1.1\r\nHost: {host}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
    "Sec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\nSec-WebSocket-Version: 13\r\n\r\n"
)
# The text `x`, masked with zeros, and its echo.
MESSAGE, ECHO = b"\x81\x81\0\0\0\0x", b"\x81\x01x"


def held(spec: Path) -> Iterable[Row]:
    if why := why_not(spec):
        yield skipped(TARGET, why)
        return
    session = open_session(spec, "lab")
    if not session.site.apps[0].drill.socket:
        yield skipped(TARGET, "the app has no `socket` page; try -f bench/app/colonnade.toml")
        return
    _, files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    # A proxy needs two files for each.
    aim = min(AIM, (files - RESERVED) // 2)
    before, opened = _memory_by_units(session), list[ssl.SSLSocket]()
    try:
        why = _open_all(session, aim, opened)
        with ThreadPoolExecutor(AT_ONCE) as pool:
            answering = sum(pool.map(_echoes, opened))
        grown = _memory_by_units(session) - before
    finally:
        for connection in opened:
            connection.close()
    yield at_least(TARGET, answering, aim, "sockets", 0, f"of {len(opened)} opened; {why or f'{files} files allowed'}")
    if opened:
        yield Row(
            "  kB for each", ", ".join(f"{unit} {size / len(opened) / 1e3:.1f}" for unit, size in grown.most_common(4))
        )


def _open_all(session: Session, count: int, opened: list[ssl.SSLSocket]) -> str:
    """Until the first one is refused: why, or nothing."""
    site, app = session.site, session.site.apps[0]
    context, host = ssl.create_default_context(cadata=session.visitor_cas), site.host_of(app)
    # The kernel's own choice has room for 28,000.
    ports, numbers, refusals = iter(range(65535, 1024, -1)), iter(range(count)), list[str]()

    def open_some(_: int) -> None:
        while not refusals and next(numbers, None) is not None:
            try:
                connection = context.wrap_socket(_connect(site.addresses[0], ports), server_hostname=host)
                connection.sendall(UPGRADE.format(path=app.drill.socket, host=host).encode())
                status = connection.recv(4096).partition(b"\r\n")[0].decode()
                opened.append(connection) if " 101" in status else refusals.append(status or "closed")
            except TimeoutError:
                refusals.append(f"no answer in {PATIENCE:.0f} s")
            except OSError as error:
                refusals.append(str(error))

    with ThreadPoolExecutor(AT_ONCE) as pool:
        list(pool.map(open_some, range(AT_ONCE)))
    return f"then {refusals[0]}" if refusals else ""


def _connect(address: str, ports: Iterator[int]) -> socket.socket:
    for port in ports:
        try:
            return socket.create_connection((address, 443), PATIENCE, ("", port))
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise
    raise OSError("this computer has no port left")


def _echoes(connection: ssl.SSLSocket) -> bool:
    with suppress(OSError):
        connection.sendall(MESSAGE)
        # A server's pings may come first.
        while received := connection.recv(4096):
            if received.endswith(ECHO):
                return True
    return False


def _memory_by_units(session: Session) -> Counter[str]:
    """Bytes of processes, without the kernel's buffers. Instances like `web@1` count as `web`."""
    memory = Counter[str]()
    for machine in spec_of(session).all:
        for unit in group_of(machine).rglob("*.service"):
            with suppress(OSError):
                members = tuple(map(int, (unit / "cgroup.procs").read_text().split()))
                memory[unit.stem.partition("@")[0]] += processes.memory(processes.Running(None, None, members))
    return memory
