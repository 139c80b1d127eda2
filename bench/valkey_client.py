"""Runs on an app server: times reads and queued tasks of Valkey, and commits of PostgreSQL. Prints JSON.

The path of 0.7.0 is a second HAProxy with the site's own lines for Valkey's primary, and without the write barrier.
"""

from __future__ import annotations

import ctypes
import json
import random
import re
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from statistics import median

ROUNDS, CALLS = 150, 15
PLAIN_PORT = 9999
KEY = "colonnade-bench"
Call = Callable[[], None]


def plain_config(app: str, primary: str) -> str:
    config = Path("/etc/colonnade/endpoints/haproxy.cfg").read_text()
    threads = re.findall(r"nbthread \d+", config)[0]
    server = re.findall(rf"backend cache-{app}\n.*?\n( +server {primary} .*?)\n", config, re.DOTALL)[0]
    return f"global\n {threads}\nlisten plain\n bind 127.0.0.1:{PLAIN_PORT}\n{server.replace(' check ', ' ')}\n"


def valkey(port: int, login: str, command: str, lines: int) -> Call:
    connection = socket.create_connection(("127.0.0.1", port), 10)
    answers = connection.makefile("rb")

    def send(text: str, count: int) -> None:
        words = text.split()
        connection.sendall("".join([f"*{len(words)}\r\n", *(f"${len(word)}\r\n{word}\r\n" for word in words)]).encode())
        for _ in range(count):
            if (line := answers.readline())[:1] in (b"", b"-"):
                raise OSError(f"{words[0]}: {line!r}")

    send(f"AUTH {login}", 1)
    return lambda: send(command, lines)


def postgres() -> Call:
    """Connects with the variables of libpq. A message is committed as a row is, and leaves no table."""
    libpq = ctypes.CDLL("libpq.so.5")
    libpq.PQconnectdb.restype = libpq.PQexec.restype = ctypes.c_void_p
    connection = ctypes.c_void_p(libpq.PQconnectdb(b""))

    def commit() -> None:
        result = ctypes.c_void_p(libpq.PQexec(connection, b"SELECT pg_logical_emit_message(true, 'bench', 'task')"))
        if libpq.PQresultStatus(result) != 2:
            raise OSError("PostgreSQL does not commit")
        libpq.PQclear(result)

    return commit


def microseconds(call: Call) -> float:
    times = []
    for _ in range(CALLS):
        began = time.perf_counter()
        call()
        times.append(time.perf_counter() - began)
    return 1e6 * median(times)


def measure(port: int, login: str) -> list[dict[str, float]]:
    valkey(port, login, f"SET {KEY} {'x' * 200} EX 600", 1)()
    read, task = f"GET {KEY}", f"RPUSH {KEY}-tasks {'x' * 200}"
    calls = {"read": valkey(port, login, read, 2), "plain read": valkey(PLAIN_PORT, login, read, 2)}
    calls |= {"task": valkey(port, login, task, 1), "plain task": valkey(PLAIN_PORT, login, task, 1)}
    calls["commit"] = postgres()
    try:
        return [{name: microseconds(calls[name]) for name in random.sample(list(calls), 5)} for _ in range(ROUNDS)]
    finally:
        valkey(port, login, f"DEL {KEY} {KEY}-tasks", 1)()


def main(app: str, primary: str) -> None:
    variables = Path(f"/etc/colonnade/apps/{app}.env").read_text()
    user, password, port = re.findall(r'\nREDIS_URL="redis://(.*):(.*)@.*:(\d+)', variables)[0]
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "config").write_text(plain_config(app, primary))
        subprocess.run(["haproxy", "-q", "-D", "-f", f"{folder}/config", "-p", f"{folder}/pid"], check=True)
        try:
            print(json.dumps(measure(int(port), f"{user} {password}")))
        finally:
            subprocess.run(["kill", Path(folder, "pid").read_text().strip()], check=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
