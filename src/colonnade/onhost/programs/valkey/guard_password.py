"""guard-password APP: lets the app run CONFIG GET on its primary.

That would show the password for replication, and an ACL cannot hide one setting. But only a replica needs the
password: so a Valkey has either the password or the permission.
"""

from __future__ import annotations

import select
import socket
import ssl
import time
from io import BufferedIOBase
from typing import Literal, TypedDict

from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.valkey import ask
from colonnade.onhost.programs.valkey.settings import read_config, value_of


class Settings(TypedDict):
    address: str
    ca: str
    user: str
    ports: dict[str, int]
    passwords: dict[str, str]
    """By app, as the ports are."""


def role_to_prepare(replicaof: str, primaryauth: str) -> Literal["primary", "replica"] | None:
    """Returns the role of a Valkey with these settings, or None if its password suits that role already."""
    if replicaof:
        return None if primaryauth else "replica"
    return "primary" if primaryauth else None


def change(app: str, permission: str, password: str) -> None:
    """Sets both in one transaction, so that no client meets a state between them."""
    ask(app, commands=f"MULTI\nACL SETUSER {app} {permission}\nCONFIG SET primaryauth {password}\nEXEC\n")


def watch(app: str, settings: Settings) -> None:
    """Looks once a second, until Valkey closes the connection. `ask` would start a client and TLS each time.

    Sentinel and a hand-over close all connections when they change the role, so the next look follows at once.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    # As valkey-cli does, it checks only who has signed the certificate.
    context.check_hostname = False
    context.load_verify_locations(settings["ca"])
    address = (settings["address"], settings["ports"][app])
    with context.wrap_socket(socket.create_connection(address, timeout=10)) as tls, tls.makefile("rb") as answers:
        tls.sendall(f"AUTH {settings['user']} {settings['passwords'][app]}\r\n".encode())
        read_answer(answers)
        while True:
            tls.sendall(b"CONFIG GET replicaof primaryauth\r\n")
            words = read_answer(answers)
            role = role_to_prepare(**dict(zip(words[::2], words[1::2], strict=True)))
            if role == "primary":
                change(app, "+config|get", '""')
            elif role == "replica":
                change(app, "-config|get", value_of("primaryauth", read_config(app, "live.conf")))
            if select.select([tls], [], [], 1)[0]:
                return


def read_answer(answers: BufferedIOBase) -> list[str]:
    """Returns the strings of Valkey's next answer. Raises ConnectionError after an error or without an answer."""
    line = answers.readline().decode()
    if line.startswith("*"):
        return [word for _ in range(int(line[1:])) for word in read_answer(answers)]
    if line.startswith("$"):
        size = int(line[1:]) + len("\r\n")
        if len(data := answers.read(size)) == size:
            return [data[:-2].decode()]
    if line.startswith("+"):
        return [line[1:].strip()]
    raise ConnectionError(line)


def main(app: str) -> None:
    while True:
        settings: Settings = read_settings()
        try:
            watch(app, settings)
        except OSError:
            # Valkey has stopped.
            time.sleep(1)
