"""Runs before Patroni starts: a replica replays all WAL that it has received.

After a restart a replica reports how far it has replayed, not how much it has. In an election after a power cut, a
replica that has less but replays faster would win, and acknowledged commits would be lost.
"""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from contextlib import suppress
from typing import TypedDict

from colonnade.onhost.lib.files import remove, text_or_empty
from colonnade.onhost.lib.own_files import read_settings

END_OF_WAL = b"waiting for WAL to become available"
# Nothing connects, nothing is received, and END_OF_WAL appears on standard error.
OPTIONS = (
    "--hot_standby=off",
    "--listen_addresses=",
    "--primary_conninfo=",
    "--recovery_min_apply_delay=0",
    "--wal_retrieve_retry_interval=5s",
    "--lc_messages=C",
    "--log_min_messages=warning",
    "--logging_collector=off",
    "--log_destination=stderr",
)


class Settings(TypedDict):
    data: str
    postgres: str


def must_replay(data: str, postmaster_folder: str, *, is_replica: bool) -> bool:
    """Returns False too if PostgreSQL still runs. After a reboot another process may have the postmaster's number."""
    return is_replica and postmaster_folder != data


def postmaster_folder(data: str) -> str:
    """Returns the working folder of the process that postmaster.pid names, or nothing."""
    pid = text_or_empty(f"{data}/postmaster.pid").partition("\n")[0]
    with suppress(OSError, ValueError):
        return os.readlink(f"/proc/{pid}/cwd")
    return ""


def main() -> None:
    settings: Settings = read_settings()
    data = settings["data"]
    is_replica = os.path.exists(f"{data}/standby.signal")
    if not must_replay(os.path.realpath(data), postmaster_folder(data), is_replica=is_replica):
        return
    remove(f"{data}/postmaster.pid")
    command = [settings["postgres"], "-D", data, f"--unix_socket_directories={data}", *OPTIONS]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as postgres:
        for line in postgres.stdout or ():
            sys.stdout.buffer.write(line)
            sys.stdout.flush()
            if END_OF_WAL in line:
                postgres.send_signal(signal.SIGINT)
