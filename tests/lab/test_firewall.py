"""The firewall of a server with every role, loaded into a network of its own: what reaches whom, by account.

No machines: one side has the rules, a server's addresses and its daemons; the other side is all the rest of the world.
"""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace

import pytest

from colonnade.components.haproxy.options import HaproxyOptions
from colonnade.components.nftables import RULES, anonymous, ruleset
from colonnade.components.nftables.options import NftablesOptions
from tests.lab.namespace import Namespace, namespace
from tests.sites import design_of, example, file_of, with_options

pytestmark = [pytest.mark.lab, pytest.mark.timeout(60)]

# Other accounts may not reach the one that runs the tests.
PYTHON = "/usr/bin/python3"
WEB, NOTES, DAEMON = 60001, 60002, 60003
SERVER, OTHER, VIRTUAL, OTHER_VIRTUAL = "203.0.113.31", "203.0.113.32", "203.0.113.40", "203.0.113.41"
INTERNET, METADATA, METADATA_6 = "198.51.100.7", "169.254.169.254", "fd00:ec2::254"
# Two addresses of one visitor, and one of another.
VISITORS_6 = ("2001:db8:1::1", "2001:db8:1::2", "2001:db8:2::1")
SERVER_6 = "fd00::31"
WORLD = (
    OTHER,
    OTHER_VIRTUAL,
    INTERNET,
    "198.51.100.8",
    METADATA,
    "100.100.100.200",
    "168.63.129.16",
    METADATA_6,
    *VISITORS_6,
)

# Every connection stays open for as long as its client wants.
LISTEN = """
import selectors, socket, sys
waiting = selectors.DefaultSelector()
servers = set()
for word in sys.argv[1:]:
    host, _, port = word.rpartition(":")
    server = socket.create_server((host, int(port)), family=socket.AF_INET6 if ":" in host else socket.AF_INET)
    servers.add(server)
    waiting.register(server, selectors.EVENT_READ)
print("listening", flush=True)
while True:
    for key, _ in waiting.select():
        if key.fileobj in servers:
            waiting.register(key.fileobj.accept()[0], selectors.EVENT_READ)
        else:
            waiting.unregister(key.fileobj)
            key.fileobj.close()
"""
CONNECT = "import socket, sys; socket.create_connection((sys.argv[1], int(sys.argv[2])), 0.7)"


# Prints how many of so many connections were answered.
OPEN = """
import socket, sys
target, count, *sources = sys.argv[1:]
held = []
for number in range(int(count)):
    source = sources[number % len(sources)]
    try:
        held.append(socket.create_connection((target, 443), 0.2, (source, 0)))
    except TimeoutError:
        pass
print(len(held))
"""

OWN_CACHE, OTHERS_CACHE = (app.cache_port for app in example("pair").apps)
CACHES = (f"127.0.0.1:{OWN_CACHE}", f"127.0.0.1:{OTHERS_CACHE}")


@dataclass(frozen=True)
class Server:
    inside: Namespace
    world: Namespace

    def answers(self, target: str, count: int, *sources: str) -> int:
        """How many connections it accepts of so many from others' addresses, which stay open meanwhile."""
        return int(self.world.run(PYTHON, "-c", OPEN, target, str(count), *sources).stdout)

    def reaches(self, user: int, address: str, port: int) -> bool:
        account = ("setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups")
        done = self.inside.run(*account, PYTHON, "-c", CONNECT, address, str(port), check=False)
        return done.returncode == 0

    def load(self, rules: str) -> None:
        for name, user in (("app-web", WEB), ("app-notes", NOTES)):
            rules = rules.replace(name, str(user))
        command = ["ip", "netns", "exec", self.inside.name, "nft", "-f", "-"]
        subprocess.run(command, input=rules, text=True, check=True)


@pytest.fixture(scope="module")
def server() -> Iterator[Server]:
    if os.geteuid() != 0:
        pytest.fail("lab tests need root: sudo make test")
    with namespace("cn-firewall") as inside, namespace("cn-world") as world:
        join(inside, world)
        everywhere = [f"{address}:{port}" for address in WORLD for port in (22, 53, 80, 443, 587, 5432)]
        daemons = ("127.0.0.1:6432", *CACHES, "127.0.0.1:8405", "127.0.0.1:5432", f"{SERVER}:5432")
        with (
            listening(world, 0, *everywhere),
            listening(inside, 0, f"{VIRTUAL}:443", f"{SERVER}:443", f"{SERVER_6}:443"),
            listening(inside, DAEMON, *daemons),
            listening(inside, WEB, "127.0.0.1:3000", f"{SERVER}:8001"),
            listening(inside, NOTES, "127.0.0.1:3001", f"{SERVER}:8101"),
        ):
            server = Server(inside, world)
            server.load(rules())
            yield server


def join(inside: Namespace, world: Namespace) -> None:
    link = ["ip", "link", "add", "eth0", "netns", inside.name, "type", "veth", "peer", "eth0", "netns", world.name]
    subprocess.run(link, check=True)
    for here, addresses in ((inside, (SERVER, VIRTUAL, SERVER_6)), (world, WORLD)):
        here.ip("link", "set", "eth0", "up")
        for address in addresses:
            here.ip("address", "add", f"{address}/{128 if ':' in address else 32}", "dev", "eth0", "nodad")
        for family in ("-4", "-6"):
            here.ip(family, "route", "add", "default", "dev", "eth0")


@contextmanager
def listening(where: Namespace, user: int, *places: str) -> Iterator[None]:
    account = ("setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups")
    with where.running(*account, PYTHON, "-c", LISTEN, *places) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == "listening\n"
        yield


def rules(*options: object) -> str:
    site = example("pair")
    for option in options:
        site = with_options(site, option)
    return file_of(design_of(site), "a", RULES)


@pytest.mark.parametrize(
    ("address", "port", "what"),
    [
        ("127.0.0.1", 6432, "PgBouncer"),
        ("127.0.0.1", OWN_CACHE, "its cache"),
        ("127.0.0.1", 3000, "its own process"),
        (SERVER, 8001, "its own worker"),
        (VIRTUAL, 443, "the site, held by this server"),
        (OTHER_VIRTUAL, 443, "the site, held by another"),
        (INTERNET, 443, "the internet"),
        (INTERNET, 587, "a mail provider"),
        (METADATA, 53, "DNS at a link-local address"),
        (METADATA_6, 53, "DNS at a link-local address, IPv6"),
    ],
)
def test_an_application_reaches(server: Server, address: str, port: int, what: str) -> None:
    assert server.reaches(WEB, address, port), what


@pytest.mark.parametrize(
    ("address", "port", "what"),
    [
        ("127.0.0.1", 8405, "HAProxy's own state"),
        ("127.0.0.1", 5432, "PostgreSQL, past PgBouncer"),
        (SERVER, 5432, "the same at the server's address"),
        (SERVER, 443, "the balancer, past the virtual address"),
        ("127.0.0.1", OTHERS_CACHE, "the cache of the other application"),
        ("127.0.0.1", 3001, "a process of the other application"),
        (SERVER, 8101, "a worker of the other application"),
        (OTHER, 443, "another server's balancer"),
        (OTHER, 5432, "another server's database"),
        (METADATA, 80, "the cloud's credentials"),
        ("100.100.100.200", 80, "the same at Alibaba"),
        ("168.63.129.16", 80, "the same at Azure"),
        (METADATA_6, 80, "the same over IPv6"),
    ],
)
def test_an_application_does_not_reach(server: Server, address: str, port: int, what: str) -> None:
    assert not server.reaches(WEB, address, port), what
    assert server.reaches(0, address, port), f"nobody answers at {address}:{port}"


def test_daemons_reach_what_their_roles_need_but_no_credentials(server: Server) -> None:
    assert server.reaches(DAEMON, "127.0.0.1", 8405)
    assert server.reaches(DAEMON, OTHER, 5432)
    assert not server.reaches(DAEMON, METADATA, 80)


def test_an_application_reaches_a_daemon_that_is_for_applications(server: Server) -> None:
    design = design_of(example("pair"))
    opened = tuple(replace(listener, apps=listener.port == 5432) for listener in design.layout.listeners)
    layout = replace(design.layout, listeners=opened)
    on_server = frozenset(map(anonymous, layout.listeners_on["a"]))
    server.load(ruleset(layout, layout.site.by_name["a"].roles, on_server))
    try:
        assert server.reaches(WEB, OTHER, 5432)
        assert server.reaches(WEB, SERVER, 5432)
        assert not server.reaches(WEB, OTHER, 443)
    finally:
        server.load(rules())


def test_hosts_are_all_that_an_application_reaches_outside(server: Server) -> None:
    server.load(rules(NftablesOptions(hosts=("198.51.100.8", METADATA))))
    try:
        reached = {a for a in (INTERNET, "198.51.100.8", METADATA, METADATA_6) if server.reaches(WEB, a, 80)}
        assert reached == {"198.51.100.8", METADATA}
        assert server.reaches(WEB, OTHER_VIRTUAL, 443)
        assert not server.reaches(WEB, OTHER, 443)
        assert server.reaches(0, INTERNET, 443)
    finally:
        server.load(rules())


def test_an_address_has_so_many_connections_at_a_time(server: Server) -> None:
    server.load(rules(HaproxyOptions.model_validate({"connections": 5, "trusted": ["198.51.100.8"]})))
    try:
        assert server.answers(VIRTUAL, 14, INTERNET) == 10
        # Those are closed by now: the next ones have their place.
        assert server.answers(VIRTUAL, 14, INTERNET, OTHER) == 14
        assert server.answers(VIRTUAL, 14, "198.51.100.8") == 14
        assert server.answers(SERVER_6, 14, *VISITORS_6[:2]) == 10
        assert server.answers(SERVER_6, 14, *VISITORS_6[1:]) == 14
    finally:
        server.load(rules())


def test_an_address_opens_so_many_connections_a_second(server: Server) -> None:
    # 2 a second, and 20 at once.
    server.load(rules(HaproxyOptions.model_validate({"rate": 10, "connections": 0})))
    try:
        assert 20 <= server.answers(VIRTUAL, 40, INTERNET) < 35
        assert server.answers(VIRTUAL, 10, OTHER) == 10
    finally:
        server.load(rules())
