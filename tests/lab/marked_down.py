"""Runs on an app server: a HAProxy with the site's sessions.lua, whose only server is marked down.

Prints the seconds until each client is disconnected, as JSON. It fails if one is still connected after 5 s.
"""

import json
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

CONFIG = """global
    stats socket {folder}/admin level admin
    lua-load /etc/colonnade/endpoints/sessions.lua
defaults
    mode tcp
    timeout connect 1s
    timeout client 1h
    timeout server 1h
    option redispatch 1
listen primary
    bind {folder}/primary
    tcp-request content lua.connecting primary
    tcp-response content lua.connected
    server db1 127.0.0.1:{port} check port 22 inter 1h
"""


def connect(path: str) -> socket.socket:
    for _ in range(100):
        client = socket.socket(socket.AF_UNIX)
        if client.connect_ex(path) == 0:
            client.settimeout(5)
            return client
        time.sleep(0.1)
    sys.exit("HAProxy did not start")


def disconnect_times(folder: str, count: int) -> list[float]:
    """The server has room for one connection. HAProxy is still making the others."""
    clients = []
    for _ in range(count):
        clients.append(connect(f"{folder}/primary"))
        clients[-1].sendall(b"hello")
        time.sleep(0.2)
    connect(f"{folder}/admin").sendall(b"set server primary/db1 health down\n")
    began, times = time.monotonic(), []
    for client in clients:
        client.recv(1)
        times.append(time.monotonic() - began)
    return times


with tempfile.TemporaryDirectory() as folder, socket.create_server(("127.0.0.1", 0), backlog=0) as server:
    config = Path(folder, "config")
    config.write_text(CONFIG.format(folder=folder, port=server.getsockname()[1]))
    haproxy = subprocess.Popen(["/usr/sbin/haproxy", "-q", "-db", "-f", config])
    try:
        print(json.dumps(disconnect_times(folder, int(sys.argv[1]))))
    finally:
        haproxy.kill()
