"""Clients that trust only the lab's public CA."""

from __future__ import annotations

import socket
import ssl
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import cycle
from urllib.parse import urlsplit

from colonnade.lab.internet import PRINT_ROOT
from tests.lab.machines import on
from tests.lab.sites import LabSite

NAMES = ("pair.example.com", "notes.example.com")
WILDCARD, TENANT = "*.notes.example.com", "ada.notes.example.com"
BALANCERS = ("a", "b", "c")
# Seconds. Each is renewed after two thirds. A busy computer needs 10 s for each of the three names.
LIFETIME = 90
ORDER = "systemctl start colonnade-certificates"


@dataclass
class Visits:
    """New connections to a name, one after the other."""

    serials: dict[str, int] = field(default_factory=dict)
    """How often each certificate was seen."""
    failures: list[str] = field(default_factory=list)


def take_another_ca(site: LabSite, name: str) -> None:
    """It is the same one, by another address."""
    for balancer in BALANCERS:
        on(site, balancer, f'sed -Ei \'s#/dir[^"]*"#/dir?{name}"#\' /etc/colonnade/certificates/settings.json')


def await_true(condition: Callable[[], bool], within: float) -> None:
    deadline = time.monotonic() + within
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(1)


def trust(site: LabSite) -> ssl.SSLContext:
    """Only the lab's public CA, not the site's own."""
    return ssl.create_default_context(cadata=on(site, "internet", PRINT_ROOT))


def visit(site: LabSite, name: str, times: int, address: str | None = None) -> Visits:
    visits, tls = Visits(), trust(site)
    for _ in range(times):
        connect(visits, tls, address or str(urlsplit(site.addresses[0]).hostname), name)
    return visits


def connect(visits: Visits, tls: ssl.SSLContext, address: str, name: str) -> None:
    try:
        plain = socket.create_connection((address, 443), 10)
        with plain, tls.wrap_socket(plain, server_hostname=name) as connection:
            serial = str((connection.getpeercert() or {})["serialNumber"])
            connection.sendall(f"GET / HTTP/1.1\r\nHost: {name}\r\nConnection: close\r\n\r\n".encode())
            assert connection.recv(100).startswith(b"HTTP/1.1 200")
            visits.serials[serial] = visits.serials.get(serial, 0) + 1
    except (OSError, AssertionError) as error:
        visits.failures.append(f"{name}: {error!r}")


@contextmanager
def visitors(site: LabSite, *names: str) -> Iterator[dict[str, Visits]]:
    """The names are visited all the while at each load balancer in turn, each time over a new connection."""
    visits, tls, done = {name: Visits() for name in names}, trust(site), threading.Event()
    addresses = cycle([site.address_of(balancer) for balancer in BALANCERS])

    def work(name: str) -> None:
        while not done.wait(0.05):
            connect(visits[name], tls, next(addresses), name)

    threads = [threading.Thread(target=work, args=(name,)) for name in names]
    for thread in threads:
        thread.start()
    try:
        yield visits
    finally:
        done.set()
        for thread in threads:
            thread.join()
