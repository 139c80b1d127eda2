"""Runs in a container of custom_domains.py: starts HAProxy and nginx, and visits the custom domains in turn.

Each line of standard input is a turn, `open` or `new`, for requests over open or new connections. The answer is a line
with the microseconds of processor time that both daemons took for each request.
"""

import socket
import ssl
import subprocess
import sys
from itertools import cycle
from pathlib import Path

ADDRESS = sys.argv[1]
START = f"""cp -r /bench/server/. /
ip addr add {ADDRESS} dev lo
mkdir -p /run/haproxy /var/lib/haproxy/run /var/log/colonnade-nginx /var/lib/colonnade-drained
cd /var/lib/colonnade-drained && touch maintenance balancer-health && echo 1 >edge
nginx
haproxy -q -D -f /etc/haproxy/haproxy.cfg"""
CONNECTIONS = 20
# Of all connections in one turn.
ROUNDS = {"open": 100, "new": 5}


def nanoseconds() -> int:
    daemons = [it for it in Path("/proc").glob("[0-9]*") if (it / "comm").read_text() in ("haproxy\n", "nginx\n")]
    return sum(int(file.read_text().split()[0]) for daemon in daemons for file in daemon.glob("task/*/schedstat"))


def connect(trust: ssl.SSLContext, name: str) -> ssl.SSLSocket:
    plain = socket.create_connection((ADDRESS, 443), 30)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return trust.wrap_socket(plain, server_hostname=name)


def ask(connections: list[ssl.SSLSocket], names: list[str]) -> None:
    for connection, name in zip(connections, names, strict=True):
        connection.sendall(f"GET /static/1k HTTP/1.1\r\nHost: {name}\r\n\r\n".encode())
    for connection in connections:
        answer = connection.recv(4096)
        assert answer.startswith(b"HTTP/1.1 200 "), answer
        while not answer.endswith(b"x" * 1024):
            more = connection.recv(4096)
            assert more, answer
            answer += more


def main() -> None:
    subprocess.run(["sh", "-ec", START], check=True, stdin=subprocess.DEVNULL, stdout=sys.stderr)
    names = cycle(Path("/var/lib/colonnade-domains/routes.map").read_text().split()[::2])
    trust = ssl.create_default_context(cafile="/etc/colonnade/tls/haproxy/ca.crt")
    for kind in map(str.strip, sys.stdin):
        connections = [connect(trust, next(names)) for _ in range(CONNECTIONS)]
        ask(connections, [next(names) for _ in connections])
        before = nanoseconds()
        for _ in range(ROUNDS[kind]):
            hosts = [next(names) for _ in connections]
            if kind == "new":
                connections = [connect(trust, name) for name in hosts]
            ask(connections, hosts)
        print((nanoseconds() - before) / 1000 / (ROUNDS[kind] * CONNECTIONS), flush=True)
        for connection in connections:
            connection.close()


if __name__ == "__main__":
    main()
