"""Delays the packets between this computer and a lab. The lab's machines stay near each other.

This computer gets a second way to the lab's bridge: two tap devices, with wirefilter between them. Not every kernel
has netem.
"""

from __future__ import annotations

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
# Between the numbers of a lab's servers and those of its virtual addresses.
HOST_NUMBER = 239
# Locally administered. It stays the same, because the machines remember it from one link to the next.
LINK_ADDRESS = "02:00:00:00:00:ef"


@contextmanager
def delayed(network: LabNetwork, round_trip: float) -> Iterator[None]:
    """Adds so many seconds to each round trip of the connections that this computer makes to the lab."""
    ours, theirs = f"{network.bridge}-a", f"{network.bridge}-b"
    with ExitStack() as stack:
        hub = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="colonnade-bench-")), "hub")
        for tap in (ours, theirs):
            host.run("ip", "tuntap", "add", tap, "mode", "tap")
            stack.callback(host.run, "ip", "link", "delete", tap)
        for link in (ours, network.bridge):
            stack.enter_context(_answering_only_for_itself(link))
        host.run("ip", "link", "set", theirs, "master", network.bridge, "up")
        host.run("ip", "link", "set", ours, "address", LINK_ADDRESS, "up")
        host.run("ip", "address", "add", f"{network.prefix}.{HOST_NUMBER}/32", "dev", ours)
        switch = stack.enter_context(_running("vde_switch", "--hub", "--tap", ours, "--sock", str(hub)))
        while not (hub / "ctl").exists() and switch.poll() is None:
            sleep(0.01)
        stack.enter_context(_running("wirefilter", "-v", f"{hub}:tap://{theirs}", "-d", f"{round_trip * 500:g}"))
        # Two halves win over the bridge's own route.
        for half in (0, 128):
            host.run("ip", "route", "add", f"{network.prefix}.{half}/25", "dev", ours)
        yield


def measure_round_trip(address: str, port: int) -> float:
    """Returns the seconds that a TCP connection takes to open, or to be refused. The first also waits for ARP."""

    def connect() -> float:
        began = perf_counter()
        with suppress(ConnectionRefusedError):
            socket.create_connection((address, port), timeout=10).close()
        return perf_counter() - began

    return median(connect() for _ in range(3))


@contextmanager
def _answering_only_for_itself(link: str) -> Iterator[None]:
    """By default a link answers ARP for each address of the computer, and packets would take the short way back."""
    setting = Path(f"/proc/sys/net/ipv4/conf/{link}/arp_ignore")
    before = setting.read_text()
    setting.write_text("1")
    try:
        yield
    finally:
        setting.write_text(before)


@contextmanager
def _running(*words: str) -> Iterator[subprocess.Popen[bytes]]:
    """Both programs end with their standard input. With a high priority, busy processors do not add to the delay."""
    with subprocess.Popen(["nice", "-n", "-15", *words], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()
