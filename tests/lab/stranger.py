"""A visitor of the lab's site who is not its operator, whose address is trusted there and counted by no limit."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.lab.namespace import Namespace, namespace
from tests.lab.sites import LabSite

# Above the lab's servers, below its virtual addresses.
FIRST, LAST = 215, 239
FLOOD = Path(__file__).with_name("flood.py")


@dataclass(frozen=True)
class Stranger(Namespace):
    address: str

    def curl(self, site: LabSite, url: str, *options: str) -> subprocess.CompletedProcess[str]:
        """A request to the site by a name of its spec, through its first virtual address."""
        host = url.split("/")[2]
        virtual = site.network.vip(0)
        where = [word for port in (80, 443) for word in ("--resolve", f"{host}:{port}:{virtual}")]
        return self.run("curl", "-sS", "-m", "15", "--cacert", str(site.ca), *where, *options, url, check=False)

    def flooding(self, address: str, port: int, connections: int, *more: str) -> AbstractContextManager[Any]:
        """So many open connections in which nothing is said, from its own address and more that it has."""
        words = (address, str(port), str(connections), "60", self.address, *more)
        return self.running(sys.executable, str(FLOOD), *words)


@contextmanager
def stranger(site: LabSite, number: int = 0, address: str | None = None) -> Iterator[Stranger]:
    """A computer in the lab's network, with an address of its own for each number."""
    network = site.network
    assert FIRST + number <= LAST
    address = address or f"{network.prefix}.{FIRST + number}"
    name = f"{network.bridge}-{number}"
    with namespace(name) as inside:
        link = ["ip", "link", "add", name, "master", network.bridge, "type", "veth", "peer", "eth0", "netns", name]
        subprocess.run(link, check=True)
        try:
            subprocess.run(["ip", "link", "set", name, "up"], check=True)
            inside.ip("address", "add", f"{address}/24", "dev", "eth0")
            inside.ip("link", "set", "eth0", "up")
            yield Stranger(name, address)
        finally:
            # Left to the end of its namespace, it would still be there when the next one is made.
            subprocess.run(["ip", "link", "delete", name], check=True)
