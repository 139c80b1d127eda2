"""Kills a frozen primary. Runs on each database server.

Patroni renews the lease while PostgreSQL has processes, even if they are stopped or wait for a disk that hangs. So this
program writes to the disk, logs in and runs a transaction. If that takes too long, it kills PostgreSQL and deletes the
lease. Fencing is not needed: after SIGKILL a process executes no further instruction, whatever it waits for.
"""

from __future__ import annotations

import os
import pwd
import socket
import struct
import subprocess
import threading
import time
from contextlib import suppress
from itertools import count
from typing import TypedDict

from colonnade.onhost.lib.etcd import Access, QuickEtcd, deleting, has_value
from colonnade.onhost.lib.files import flush
from colonnade.onhost.lib.https import Json
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.patroni import is_primary, key_prefix
from colonnade.onhost.lib.systemd import warn

# Seconds between two checks.
INTERVAL = 2
ETCD_SECONDS = 6
# Every 5 min a check commits in any case: ArchiveBehind expects that. On an idle site each such commit ends a WAL
# segment, and the primary sends all its 16 MB to each replica.
HEARTBEAT_EVERY = 150

# A local commit does not wait for replicas.
COMMIT = "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'canary', '')"
# Each commit wakes all replicas, and makes each Patroni write to etcd. While no WAL waits for the disk, no commit can
# be stuck. The header of a new segment, 40 bytes, counts as inserted.
COMMIT_IF_WAL_WAITS = f"{COMMIT} WHERE pg_current_wal_insert_lsn() - pg_current_wal_flush_lsn() > 40"
# PostgreSQL's protocol, version 3.0. Peer authentication asks nothing, so all messages can be sent at once.
STARTUP = struct.pack(">I", 3 << 16) + b"user\0postgres\0application_name\0colonnade-canary\0\0"

# The report of a drill finds this message in the journal.
KILLING = "no commit for {seconds} s: killing PostgreSQL and deleting its lease"
SPARED = "no commit for {seconds} s, but no replica is known that could take over"


class Settings(TypedDict):
    server: str
    site: str
    data: str
    socket: str
    user: str
    frozen_after: float
    etcd: Access


def main() -> None:
    settings: Settings = read_settings()
    # Once: to change the user waits for all threads, also for one that waits for the disk.
    os.seteuid(pwd.getpwnam(settings["user"]).pw_uid)
    for number in count():
        check(settings, COMMIT_IF_WAL_WAITS if number % HEARTBEAT_EVERY else COMMIT)
        time.sleep(INTERVAL)


def check(settings: Settings, query: str) -> None:
    if not (is_primary(settings["data"]) and is_frozen(settings, query) and is_primary(settings["data"])):
        return
    # The member of etcd on this server may wait for the same disk.
    etcd, prefix = QuickEtcd(**settings["etcd"], seconds=ETCD_SECONDS), key_prefix(settings["site"])
    if not has_successor(etcd, prefix, settings["server"]):
        warn(SPARED.format(seconds=settings["frozen_after"]))
    else:
        warn(KILLING.format(seconds=settings["frozen_after"]))
        kill_primary(etcd, prefix, settings["server"])


def is_frozen(settings: Settings, query: str) -> bool:
    """Returns whether the probe takes too long. Only a timeout counts: an error is an answer too."""
    # A write to a disk that hangs cannot be interrupted. Its thread stays until the disk is back.
    thread = threading.Thread(target=probe, args=(settings, query), daemon=True)
    thread.start()
    thread.join(settings["frozen_after"])
    return thread.is_alive()


def probe(settings: Settings, query: str) -> None:
    with suppress(OSError):
        write_to_disk(f"{settings['data']}/pg_wal")
    with suppress(OSError):
        run_query(settings["socket"], query)


def write_to_disk(folder: str) -> None:
    """Writes a new modification time, which leaves no file behind."""
    os.utime(folder)
    flush(folder)


def run_query(path: str, query: str) -> None:
    """Returns when PostgreSQL has closed the connection."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(path)
        connection.sendall(message(b"", STARTUP) + message(b"Q", query.encode() + b"\0") + message(b"X", b""))
        while connection.recv(4096):
            pass


def message(kind: bytes, body: bytes) -> bytes:
    return kind + struct.pack(">I", 4 + len(body)) + body


def has_successor(etcd: QuickEtcd, prefix: str, server: str) -> bool:
    """Returns whether a replica can take over. Otherwise a kill only adds a crash recovery on the same slow disk."""
    try:
        members = etcd.keys(f"{prefix}members/")
    except OSError as error:
        warn(str(error))
        return False
    return any(can_take_over(member.record) for name, member in members.items() if name != server)


def can_take_over(member: Json) -> bool:
    tags = member.get("tags", {})
    return member["state"] == "running" and not tags.get("nofailover") and not tags.get("corrupt")


def kill_primary(etcd: QuickEtcd, prefix: str, server: str) -> None:
    # Root is still the real user of this process.
    subprocess.run(["systemctl", "kill", "--signal=KILL", "patroni.service"], user=os.getuid())
    try:
        etcd.change_if([has_value(f"{prefix}leader", server)], deleting(f"{prefix}leader"))
    except OSError as error:
        warn(f"the lease ends by itself: {error}")
