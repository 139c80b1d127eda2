"""on-release FIFO: looks after the connections to each virtual address that this load balancer gives up.

keepalived starts this once, and writes a line for each change: INSTANCE "address_1" BACKUP 190
The address moves without waiting for this program.
"""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from typing import TypedDict

from colonnade.onhost.lib.files import text_or_empty
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.systemd import warn

RELOAD_HAPROXY = ("systemctl", "kill", "--signal=USR2", "--kill-whom=main", "haproxy.service")


class Settings(TypedDict):
    addresses: dict[str, str]
    """By the name of their instance in keepalived."""
    released: str
    """The program that keeps or closes the connections to an address."""
    slow_file: str


def main(fifo: str) -> None:
    settings: Settings = read_settings()
    with open(fifo) as changes:
        for line in changes:
            for command in commands_for(line, settings):
                try:
                    subprocess.Popen(command, stdin=subprocess.DEVNULL)
                except OSError as error:
                    # keepalived would not start this program again.
                    warn(f"{command[0]} does not start: {error}")


def commands_for(line: str, settings: Settings) -> Iterator[tuple[str, ...]]:
    """Yields the commands that a line of keepalived calls for."""
    match line.replace('"', "").split():
        case [_, instance, "BACKUP" | "FAULT" as state, *_] if instance in settings["addresses"]:
            yield settings["released"], settings["addresses"][instance]
            # A reloaded HAProxy asks its clients for new connections, which reach the new holder.
            # Once for all addresses.
            if (instance, state) == ("address_1", "FAULT") and "1" in text_or_empty(settings["slow_file"]):
                yield RELOAD_HAPROXY
