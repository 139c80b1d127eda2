"""Kills a frozen primary. Runs on each database server.

Patroni renews the lease while PostgreSQL has processes, even if they are stopped or wait for a disk that hangs. So this
program writes to the disk, logs in and runs a transaction. If that takes too long, it kills PostgreSQL and deletes the
lease. Fencing is not needed: after SIGKILL a process executes no further instruction, whatever it waits for.
"""

from __future__ import annotations

import json
import os
import pwd
import socket
import struct
import subprocess
import threading
import time
from contextlib import suppress
from itertools import count

from colonnade.onhost.lib.own_files import launcher

SETTINGS = f"{launcher()}.json"
# Seconds between two checks.
INTERVAL = 2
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


def main() -> None:
    with open(SETTINGS) as file:
        settings = json.load(file)
    # Once: to change the user waits for all threads, also for one that waits for the disk.
    os.seteuid(pwd.getpwnam(settings["user"]).pw_uid)
    for number in count():
        check(settings, COMMIT_IF_WAL_WAITS if number % HEARTBEAT_EVERY else COMMIT)
        time.sleep(INTERVAL)


def check(settings: dict, query: str) -> None:
    if not (is_primary(settings["data"]) and is_frozen(settings, query) and is_primary(settings["data"])):
        return
    if not has_successor(settings["server"], settings["site"]):
        print("<4>" + SPARED.format(seconds=settings["frozen_after"]), flush=True)
    else:
        print("<4>" + KILLING.format(seconds=settings["frozen_after"]), flush=True)
        kill_primary(settings["server"], settings["site"])


def is_primary(data: str) -> bool:
    return os.path.exists(f"{data}/postmaster.pid") and not os.path.exists(f"{data}/standby.signal")


def is_frozen(settings: dict, query: str) -> bool:
    """Only a timeout counts: an error is an answer too."""
    # A write to a disk that hangs cannot be interrupted. Its thread stays until the disk is back.
    thread = threading.Thread(target=probe, args=(settings, query), daemon=True)
    thread.start()
    thread.join(settings["frozen_after"])
    return thread.is_alive()


def probe(settings: dict, query: str) -> None:
    with suppress(OSError):
        write_to_disk(f"{settings['data']}/pg_wal")
    with suppress(OSError):
        run_query(settings["socket"], query)


def write_to_disk(folder: str) -> None:
    """A new modification time leaves no file behind."""
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        os.utime(descriptor)
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def run_query(path: str, query: str) -> None:
    """Returns when PostgreSQL has closed the connection."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(path)
        connection.sendall(message(b"", STARTUP) + message(b"Q", query.encode() + b"\0") + message(b"X", b""))
        while connection.recv(4096):
            pass


def message(kind: bytes, body: bytes) -> bytes:
    return kind + struct.pack(">I", 4 + len(body)) + body


def has_successor(server: str, site: str) -> bool:
    """Without one, killing a slow primary would only add a crash recovery on the same slow disk."""
    # The member of etcd on this server may wait for the same disk, and etcdctl takes any.
    for _ in range(3):
        answer = run_as_root("etcdctl", "--command-timeout=2s", "get", "--prefix", f"/service/{site}/members/")
        if lines := answer.splitlines():
            others = (
                json.loads(value)
                for key, value in zip(lines[::2], lines[1::2], strict=True)
                if not key.endswith(f"/{server}")
            )
            return any(map(can_take_over, others))
    return False


def can_take_over(member: dict) -> bool:
    tags = member.get("tags", {})
    return member["state"] == "running" and not tags.get("nofailover") and not tags.get("corrupt")


def kill_primary(server: str, site: str) -> None:
    run_as_root("systemctl", "kill", "--signal=KILL", "patroni.service")
    leader = f"/service/{site}/leader"
    run_as_root("etcdctl", "--command-timeout=5s", "txn", text=f'value("{leader}") = "{server}"\n\ndel {leader}\n\n\n')


def run_as_root(*command: str, text: str = "") -> str:
    """Root is still the real user of this process."""
    return subprocess.run(command, input=text, text=True, stdout=subprocess.PIPE, user=os.getuid()).stdout
