"""Servers as they are rented: private ones, and balancers with a public card of their own."""

from __future__ import annotations

import re
import subprocess
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from http.server import BaseHTTPRequestHandler, SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from shlex import quote
from socketserver import BaseRequestHandler, ThreadingUDPServer
from threading import Thread
from time import sleep, time

import pytest

from colonnade.components.nftables.nat import UNIT, inside
from tests.lab.conftest import standing
from tests.lab.database import journal
from tests.lab.machines import on
from tests.lab.moved_addresses import asked_throughout, pause_server
from tests.lab.outage import asked
from tests.lab.repackage import entry
from tests.lab.sites import LabSite, copied, renamed
from tests.lab.stranger import Stranger, stranger
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]

HEAD = """name = "rented"
domain = "guestbook.example.com"
{vip}
[servers]
web = {{ s1 = "10.0.0.21", s2 = "10.0.0.22", s3 = "10.0.0.23" }}
app = ["s1", "s2", "s3"]
db = ["s1", "s2", "s3"]
[servers.lb]
lb1 = {{ address = "10.0.0.2", public = ["203.0.113.2", "2001:db8::2"] }}
lb2 = {{ address = "10.0.0.3", public = ["203.0.113.3", "2001:db8::3"] }}
[ssh]
allow = ["198.51.100.0/24"]
via = "lb"
[firewall]
nat = true
"""
FRONT = """
[balance]
front = ["10.0.0.4"]
client = "{client}"
rate = 20
"""
PACKAGE = """Package: colonnade-test
Version: 1
Architecture: all
Maintainer: nobody <nobody@example.com>
Description: no image has it
"""
# Prints what the server answers to a datagram.
ASK = """import socket, sys
with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as question:
    question.settimeout(5)
    question.sendto(b"?", (sys.argv[1], int(sys.argv[2])))
    print(question.recv(64).decode())
"""


def configure(site: LabSite, vip: str = "", more: str = "") -> None:
    """The same servers and app, found in another way."""
    text = site.spec.read_text()
    site.spec.write_text(HEAD.format(vip=vip) + text[text.index("[apps.web]") :].partition("[balance]")[0] + more)
    renamed(site.spec)


@pytest.fixture(scope="module")
def rented(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    site = copied("guestbook", tmp_path_factory.mktemp("rented"))
    configure(site, 'vip = ["203.0.113.10", "2001:db8::10"]')
    with standing(site):
        yield site


@pytest.mark.parametrize(("lost", "other"), [("lb1", "lb2"), ("lb2", "lb1")])
def test_the_addresses_of_both_families_move_between_the_public_cards(rented: LabSite, lost: str, other: str) -> None:
    ipv4, ipv6 = rented.network.vip(0, public=True), rented.network.vip_ipv6(1)
    assert set(rented.await_verdict()["holders"]) == {ipv4, ipv6}
    try:
        with asked(rented, ipv4) as answers, asked(rented, ipv6) as answers_ipv6:
            rented.lab("stop", lost)
            both = {f"{ipv4}/32", f"{ipv6}/128"}
            until(
                lambda: both <= set(on(rented, other, "ip -br address show dev public").split()), "they do not move", 20
            )
        # Without an announcement, a neighbour keeps the old hardware address for at least 15 s.
        assert max(answers.longest_gap, answers_ipv6.longest_gap) < 14
    finally:
        rented.lab("start", lost)
    rented.await_verdict()


def test_a_connection_over_ipv6_outlasts_a_pause_of_its_balancer(rented: LabSite) -> None:
    address = rented.network.vip_ipv6(1)
    (holder,) = rented.await_verdict()["holders"][address]
    (other,) = {"lb1", "lb2"} - {holder}
    with asked_throughout(rented, address):
        started = time()
        pause_server(rented, holder)
    assert "Entering MASTER STATE" in journal(rented, other, "keepalived", started)


def test_without_a_virtual_address_every_balancer_is_asked(rented: LabSite) -> None:
    configure(rented)
    rented.run("apply", "-e", "lab", "--yes")
    holders = rented.await_verdict()["holders"]
    network = rented.network
    own = {"lb1": (network.public(3), network.public_ipv6(3)), "lb2": (network.public(4), network.public_ipv6(4))}
    assert holders == {address: [name] for name, addresses in own.items() for address in addresses}
    drained = rented.run("drain", "-e", "lab", "lb1")
    for kind, address in zip(("A", "AAAA"), own["lb1"], strict=True):
        assert f"guestbook.example.com {kind} {address}" in drained.stderr
    rented.run("undrain", "-e", "lab", "lb1")
    # How long writes take says more about this computer than about the way.
    lost = rented.run("drill", "run", "balancer-lost", "-e", "lab", check=False, timeout=900).stdout
    assert re.search(r"✓ failed, not in flight at the fault +0 ", lost)
    assert re.search(r"failed at the lost balancer's own address +[1-9]", lost)
    # The drill may have held the lock through that balancer.
    until(lambda: rented.run("undrain", "-e", "lab", "lb1", check=False).returncode == 0, "the lock stays", 150)


@pytest.mark.parametrize("client", ["proxy", "X-Real-IP"])
def test_visitors_of_a_providers_balancer_are_known_by_their_own_addresses(rented: LabSite, client: str) -> None:
    configure(rented, more=FRONT.format(client=client))
    rented.lab("up")
    rented.await_verdict()
    address = rented.network.front
    with stranger(rented) as one, stranger(rented, 1) as another:
        assert statuses(rented, one, address, 100)["429"] > 10
        assert statuses(rented, another, address, 10) == {"200": 10}
        # Nobody goes round it.
        assert one.run("curl", "-sk", "-m", "3", f"https://{rented.address_of('lb1')}/", check=False).returncode == 28
        rented.run("drain", "-e", "lab", "lb1")
        try:
            sleep(2)
            before = on(rented, "lb1", REQUESTS)
            assert statuses(rented, another, address, 5) == {"200": 5}
            assert on(rented, "lb1", REQUESTS) == before
        finally:
            rented.run("undrain", "-e", "lab", "lb1")


def test_private_servers_reach_the_internet_through_any_balancer(rented: LabSite) -> None:
    """This computer's public address is the internet: no other way leads there."""
    network = rented.network
    balancers = {network.public(3): "lb1", network.public(4): "lb2"}
    with web_service(network.public_gateway) as url:
        used = balancers[on(rented, "s1", f"curl -sf -m 5 {url}")]
        # An app needs no setting for it, and gets no further than the server itself.
        assert on(rented, "s1", f"runuser -u app-web -- curl -sf -m 5 {url}") in balancers
        for closed in (f"{url}:81", f"--interface colonnade0 http://{network.server(1)}:5432"):
            on(rented, "s1", f"sh -c '! curl -s -m 5 {closed}'")
        rented.lab("stop", used)
        try:
            (other,) = set(balancers.values()) - {used}
            assert balancers[on(rented, "s1", f"sh -c 'sleep 4; curl -sf -m 5 {url}'")] == other
        finally:
            rented.lab("start", used)
    rented.await_verdict()


def test_private_servers_do_not_reach_the_link_local_services_of_a_balancer(rented: LabSite) -> None:
    """Clouds hand out a server's credentials in that range. Here a computer of the lab answers at another address."""
    service = "169.254.77.1"
    ask = f"curl -sS -m 5 http://{service}/"
    restarts = f"systemctl show --value -p NRestarts {UNIT}"
    restarts_before = on(rented, "s1", restarts)
    with stranger(rented) as cloud, ExitStack() as stack:
        cloud.ip("address", "add", f"{service}/32", "dev", "eth0")
        stack.enter_context(cloud.running(sys.executable, "-m", "http.server", "80", "--bind", service))
        tunnel = f"via {inside(rented.session.site.by_name['lb1'])} dev colonnade0"
        for server, way in {"lb1": "dev host0", "s1": tunnel}.items():
            on(rented, server, f"ip route add {service} {way}")
            stack.callback(on, rented, server, f"ip route delete {service}")
        assert "Directory listing" in on(rented, "lb1", f"{ask} --retry 30 --retry-delay 1 --retry-connrefused")
        assert "(7) Failed to connect" in on(rented, "s1", f"{ask} 2>&1 || true")
        # s1 looks at its routes each second. The added route is no reason to make the tunnel anew.
        sleep(4)
        assert on(rented, "s1", restarts) == restarts_before


def test_private_servers_install_packages_and_ask_for_names_and_time(rented: LabSite, tmp_path: Path) -> None:
    """All of it is beyond the router, at this computer's public address."""
    network = rented.network
    for port in (53, 123):
        with datagram_service(network.public_gateway, port):
            seen = on(rented, "s1", f"python3 -c {quote(ASK)} {network.public_gateway} {port}").strip()
        assert seen in (network.public(3), network.public(4))
    sources = "/root/beyond.list"
    apt = f"apt-get -q -o Dir::Etc::sourcelist={sources} -o Dir::Etc::sourceparts=/dev/null -o APT::Get::List-Cleanup=0"
    make_repository(tmp_path)
    with serving(network.public_gateway, partial(SimpleHTTPRequestHandler, directory=str(tmp_path))) as url:
        on(rented, "s1", f"sh -c 'echo \"deb [trusted=yes] {url} ./\" >{sources}'")
        try:
            on(rented, "s1", f"sh -c '{apt} update && {apt} -y install colonnade-test'")
            assert on(rented, "s1", "dpkg-query -W -f '${Status}' colonnade-test") == "install ok installed"
        finally:
            on(rented, "s1", f"sh -c 'dpkg --purge colonnade-test; rm {sources}'")


def test_a_server_without_a_name_server_gets_that_of_the_balancers(rented: LabSite) -> None:
    line = f"nameserver {rented.network.public_gateway}\n"
    before = {server: on(rented, server, "cat /etc/resolv.conf || true") for server in ("lb1", "lb2", "s1")}
    try:
        for server in before:
            on(rented, server, f"printf %s {quote('' if server == 's1' else line)} >/etc/resolv.conf")
        rented.run("apply", "-e", "lab", "--yes")
        until(lambda: line in on(rented, "s1", "cat /etc/resolv.conf"), "s1 has no name server")
        # As a DHCP client does.
        on(rented, "s1", "rm /etc/resolv.conf; touch /etc/resolv.conf")
        until(lambda: line in on(rented, "s1", "cat /etc/resolv.conf"), "s1 has lost its name server")
    finally:
        for server, text in before.items():
            on(rented, server, f"printf %s {quote(text)} >/etc/resolv.conf")
        rented.run("apply", "-e", "lab", "--yes")


def make_repository(folder: Path) -> None:
    """With one package."""
    control = folder / "tree/DEBIAN/control"
    control.parent.mkdir(parents=True, mode=0o755)
    control.write_text(PACKAGE)
    package = folder / "colonnade-test.deb"
    subprocess.run(["dpkg-deb", "--root-owner-group", "--build", str(folder / "tree"), str(package)], check=True)
    (folder / "Packages").write_text(entry(package))


@contextmanager
def datagram_service(address: str, port: int) -> Iterator[None]:
    """Answers with the address that the datagram came from."""

    class Service(BaseRequestHandler):
        def handle(self) -> None:
            self.request[1].sendto(self.client_address[0].encode(), self.client_address)

    with ThreadingUDPServer((address, port), Service) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        yield
        server.shutdown()


@contextmanager
def web_service(address: str) -> Iterator[str]:
    """Answers with the address that the request came from."""

    class Service(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(200)
            self.end_headers()
            self.wfile.write(self.client_address[0].encode())

    with serving(address, Service) as url:
        yield url


@contextmanager
def serving(address: str, handler: Callable[..., BaseRequestHandler]) -> Iterator[str]:
    with ThreadingHTTPServer((address, 80), handler) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://{address}"
        server.shutdown()


# Of visitors: those for the provider's checks are not passed on.
REQUESTS = 'sh -c "echo show stat web 2 -1 | socat stdio /run/haproxy/admin.sock | cut -d, -f8"'


def statuses(site: LabSite, visitor: Stranger, address: str, count: int) -> Counter[str]:
    """Of requests over one connection."""
    url = "https://guestbook.example.com/healthz"
    resolve = ("--cacert", str(site.ca), "--resolve", f"guestbook.example.com:443:{address}")
    done = visitor.run("curl", "-s", *resolve, "-w", "\n%{http_code}\n", *([url] * count))
    return Counter(line for line in done.stdout.split() if line.isdigit())
