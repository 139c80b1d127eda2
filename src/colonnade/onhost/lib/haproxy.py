"""Sends commands to the admin socket of HAProxy."""

from __future__ import annotations

import socket


def ask_haproxy(admin_socket: str, command: str, seconds: float = 10) -> str:
    """Returns HAProxy's answer. Raises TimeoutError after `seconds` of silence, and OSError if it does not run."""
    with socket.socket(socket.AF_UNIX) as haproxy:
        haproxy.settimeout(seconds)
        haproxy.connect(admin_socket)
        haproxy.sendall(command.encode() + b"\n")
        return b"".join(iter(lambda: haproxy.recv(65536), b"")).decode(errors="replace").strip()
