"""Delays the packets between this computer and a lab. The lab's machines stay near each other.

This computer's address moves from the lab's bridge to a tap device, and wirefilter joins that device to a second one on
the bridge. Not every kernel has netem.
"""

from __future__ import annotations

import json
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from statistics import median
from time import perf_counter, sleep

from colonnade.lab import host
from colonnade.spec.lab_network import LabNetwork

PROGRAMS = {"vde_switch": "vde-switch", "wirefilter": "vde-wirefilter"}
"""With their Debian packages."""
# Locally administered. The bridge has it while a tap device has the bridge's own link address.
SPARE_LINK_ADDRESS = "02:00:00:00:00:01"


@contextmanager
def delayed(network: LabNetwork, round_trip: float) -> Iterator[None]:
    """Adds so many seconds to each round trip of the connections that this computer makes to the lab."""
    ours, theirs = f"{network.bridge}-a", f"{network.bridge}-b"
    with ExitStack() as stack:
        hub = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="colonnade-bench-")), "hub")
        for tap in (ours, theirs):
            host.run("ip", "tuntap", "add", tap, "mode", "tap")
            stack.callback(host.run, "ip", "link", "delete", tap)
        host.run("ip", "link", "set", theirs, "master", network.bridge, "up")
        _move_addresses(network, ours, stack)
        switch = stack.enter_context(_running("vde_switch", "--hub", "--tap", ours, "--sock", str(hub)))
        while not (hub / "ctl").exists() and switch.poll() is None:
            sleep(0.01)
        stack.enter_context(_running("wirefilter", "-v", f"{hub}:tap://{theirs}", "-d", f"{round_trip * 500:g}"))
        yield


def measure_round_trip(address: str, port: int) -> float:
    """Returns the seconds that a TCP connection takes to open, or to be refused. The first also waits for ARP."""

    def connect() -> float:
        began = perf_counter()
        with suppress(ConnectionRefusedError):
            socket.create_connection((address, port), timeout=10).close()
        return perf_counter() - began

    return median(connect() for _ in range(3))


def _move_addresses(network: LabNetwork, tap: str, stack: ExitStack) -> None:
    """Gives the tap device this computer's addresses, until the stack ends: servers accept SSH only from these."""
    bridge, address = network.bridge, f"{network.gateway}/24"
    link_address = json.loads(host.run("ip", "-json", "link", "show", bridge))[0]["address"]
    # A bridge that answers ARP would bring packets back on the short way.
    host.run("ip", "link", "set", bridge, "address", SPARE_LINK_ADDRESS, "arp", "off")
    stack.callback(host.run, "ip", "link", "set", bridge, "address", link_address, "arp", "on")
    host.run("ip", "link", "set", tap, "address", link_address, "up")
    host.run("ip", "address", "add", address, "dev", tap)
    host.run("ip", "address", "delete", address, "dev", bridge)
    stack.callback(host.run, "ip", "address", "add", address, "dev", bridge)


@contextmanager
def _running(*words: str) -> Iterator[subprocess.Popen[bytes]]:
    """Both programs end with their standard input. With a high priority, busy processors do not add to the delay."""
    with subprocess.Popen(["nice", "-n", "-15", *words], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()
