"""Runs on an app server: a HAProxy with the site's sessions.lua, whose primary is replaced.

Prints for each client whether it is disconnected or answered. It fails if one still waits after 20 s.
"""

import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

CONFIG = """global
    stats socket {folder}/admin level admin
    lua-load /etc/colonnade/endpoints/wait.lua
    lua-load /etc/colonnade/endpoints/sessions.lua
defaults
    mode tcp
    timeout connect 4s
    timeout client 1h
    timeout server 1h
    option redispatch 1
listen sessions-app
    bind {folder}/primary
    tcp-request content lua.connecting sessions-app 4
    tcp-response content lua.connected
    server db1 127.0.0.1:{port} check port 22 inter 1h
    server db2 unix@{folder}/successor disabled
listen successor
    bind {folder}/successor
    mode http
"""


def connect(path: str) -> socket.socket:
    for _ in range(100):
        client = socket.socket(socket.AF_UNIX)
        if client.connect_ex(path) == 0:
            client.settimeout(20)
            return client
        time.sleep(0.1)
    sys.exit("HAProxy did not start")


def mark_down(folder: str, count: int) -> None:
    """The server has room for one connection. HAProxy is still making the others."""
    clients = []
    for _ in range(count):
        clients.append(connect(f"{folder}/primary"))
        clients[-1].sendall(b"hello\n")
        time.sleep(0.2)
    admin = connect(f"{folder}/admin")
    admin.sendall(b"set server sessions-app/db1 health down; enable server sessions-app/db2\n")
    for client in clients:
        print("answered" if client.recv(1) else "disconnected")


with tempfile.TemporaryDirectory() as folder, socket.create_server(("127.0.0.1", 0), backlog=0) as server:
    config = Path(folder, "config")
    config.write_text(CONFIG.format(folder=folder, port=server.getsockname()[1]))
    haproxy = subprocess.Popen(["/usr/sbin/haproxy", "-q", "-db", "-f", config])
    try:
        mark_down(folder, int(sys.argv[1]))
    finally:
        haproxy.kill()
