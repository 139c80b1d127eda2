"""What `colonnade try` asks its server, and the name server that it gives to the apps."""

from __future__ import annotations

import json
import os
import re
import socket
import struct
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import TypedDict

from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import text_or_empty, write_atomically
from colonnade.onhost.lib.manifest import load_manifest
from colonnade.onhost.steps.waiting import operator_is_gone

MARK = "/var/lib/colonnade-try"
"""Says whose throwaway server this is."""
# RFC 2544 reserves 198.18.0.0/15, so no real host has these addresses.
FIRST_ADDRESS = 0xC6120001
HEADER, TYPE_A = 12, b"\0\1"


class Host(TypedDict):
    addresses: list[str]
    has_site: bool
    mark: str


class QueueSample(TypedDict):
    lists: dict[str, tuple[int, bool]]
    """The length of each list, and whether Celery has declared it as a queue."""
    blocked: int
    """Connections of the app that wait for an element."""
    has_pushed: bool


class Process(TypedDict):
    command: list[str]
    variables: dict[str, str]


def read_host() -> Host:
    """Returns the server's own addresses, IPv4 first, and what colonnade has left there."""
    interfaces = json.loads(run(["ip", "-json", "address", "show", "scope", "global"]).stdout)
    addresses = [entry["local"] for interface in interfaces for entry in interface["addr_info"] if "local" in entry]
    manifest, mark = load_manifest(), ""
    with suppress(FileNotFoundError), open(MARK) as file:
        mark = file.read()
    has_site = bool(manifest["servers"] or manifest["units"] or manifest["files"])
    return {"addresses": sorted(addresses, key=lambda address: ":" in address), "has_site": has_site, "mark": mark}


def write_mark(mark: str) -> None:
    write_atomically(MARK, mark)


def answer_names(address: str) -> Iterator[tuple[str, str]]:
    """Gives each host name that is asked for a made-up address, and yields both. A trace shows only the address."""
    known: dict[str, int] = {}
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        # The name server of an interrupted run may not have ended yet.
        server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        server.bind((address, 53))
        server.settimeout(0.5)
        while not operator_is_gone():
            with suppress(TimeoutError, IndexError):
                query, client = server.recvfrom(512)
                name, is_new = question(query)[0], question(query)[0] not in known
                number = known.setdefault(name, FIRST_ADDRESS + len(known))
                if is_new:
                    yield socket.inet_ntoa(struct.pack(">I", number)), name
                server.sendto(response(query, number), client)


def question(query: bytes) -> tuple[str, int]:
    """Returns the name in a DNS query, and where its type begins."""
    labels, at = [], HEADER
    while length := query[at]:
        labels.append(query[at + 1 : at + 1 + length].decode(errors="replace"))
        at += 1 + length
    return ".".join(labels).lower(), at + 1


def response(query: bytes, address: int) -> bytes:
    """Returns the DNS response with this IPv4 address. Questions for other types get no record (RFC 1035, 4.1)."""
    at = question(query)[1]
    record = struct.pack(">HHHIHI", 0xC000 + HEADER, 1, 1, 0, 4, address) if query[at : at + 2] == TYPE_A else b""
    return query[:2] + struct.pack(">5H", 0x8180, 1, 1 if record else 0, 0, 0) + query[HEADER : at + 4] + record


def count_packets(units: Sequence[str], ports: Sequence[int]) -> int:
    """Returns how many packets with data the units have sent on their open connections to these ports."""
    to_ports = " or ".join(f"dport = :{port}" for port in ports)
    total = 0
    for line in run(["ss", "--no-header", "--oneline", "-tinp", to_ports]).stdout.splitlines():
        process, sent = re.search(r"pid=(\d+)", line), re.search(r"data_segs_out:(\d+)", line)
        if process and sent and any(f"/{unit}.service" in _control_group(process[1]) for unit in units):
            total += int(sent[1])
    return total


def read_processes(unit: str) -> list[Process]:
    """Returns the command line and the variables with which each process of the unit has started."""
    processes: list[Process] = []
    for number in filter(str.isdigit, os.listdir("/proc")):
        with suppress(OSError):
            if f"/{unit}.service" in _control_group(number):
                pairs = (entry.partition("=") for entry in _entries(f"/proc/{number}/environ"))
                variables = {name: value for name, equals, value in pairs if name and equals}
                processes.append({"command": _entries(f"/proc/{number}/cmdline"), "variables": variables})
    return processes


def _entries(path: str) -> list[str]:
    with open(path, errors="replace") as file:
        return [entry for entry in file.read().split("\0") if entry]


def _control_group(process: str) -> str:
    return text_or_empty(f"/proc/{process}/cgroup")


def read_queues(ask: str, app: str, script: str) -> QueueSample | None:
    """Returns the lists in the app's Valkey, or None if Valkey does not answer. `script` is lists.lua."""
    done = run([ask, app, "EVAL", script, "0"], errors="replace")
    if done.returncode:
        return None
    answer = json.loads(done.stdout)
    clients = run([ask, app, "CLIENT", "LIST", "USER", app]).stdout if answer["lists"] else ""
    blocked = len(re.findall(r"\bflags=\w*b", clients))
    return {"lists": answer["lists"] or {}, "blocked": blocked, "has_pushed": answer["has_pushed"]}
