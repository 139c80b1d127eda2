"""Certificates that browsers trust, from a CA in the lab: renewed under load, and while something is broken."""

from __future__ import annotations

import base64
import os
import re
import socket
import ssl
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import cycle
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from uv import find_uv_bin

from colonnade.spec.lab_site import DNS_KEY
from tests.lab.conftest import standing
from tests.lab.machines import on
from tests.lab.sites import LabSite, copied

pytestmark = [pytest.mark.lab, pytest.mark.timeout(2400)]

NAMES = ("pair.example.com", "notes.example.com")
WILDCARD, TENANT = "*.notes.example.com", "ada.notes.example.com"
TABLE = """
[certificates]
from = "letsencrypt"
eab = { id = "kid-1", key = "EAB_KEY" }
dns = { provider = "hetzner", secrets = { auth_token = "DNS_TOKEN" } }
"""
ROOT = "curl -sfk https://127.0.0.1:15000/roots/0"
SSLYZE = "sslyze==6.3.1"
BALANCERS = ("a", "b", "c")
FOLDER = "/var/lib/colonnade-certificates"
# Seconds. Each is renewed after two thirds. A busy computer needs 10 s for each of the three names.
LIFETIME = 90
# Two years of certificates that are valid for 90 days, and renewed after 60.
RENEWALS = 12
# Seconds for which the CA is away. Retries of TCP follow 1, 3, 7 and 15 s after the first.
OUTAGE = 15
ORDER = "systemctl start colonnade-certificates"
CLOSE_ACCOUNT = """
import json, sys
from importlib.machinery import SourceFileLoader
order = SourceFileLoader("order", "/etc/colonnade/certificates/order").load_module()
client = order.connect(json.load(open(order.HERE + "/settings.json")), [])
client.deactivate_registration(client.net.account)
"""
# The timer of these tests, in place of one each hour.
EVERY = "[Timer]\nOnCalendar=\nOnCalendar=*:*:0/5\nRandomizedDelaySec=0\nAccuracySec=1s\n"


@dataclass
class Visits:
    """New connections to a name, one after the other."""

    serials: dict[str, int] = field(default_factory=dict)
    """How often each certificate was seen."""
    failures: list[str] = field(default_factory=list)


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    site = copied("pair", tmp_path_factory.mktemp("certificates"), TABLE)
    text = site.spec.read_text()
    site.spec.write_text(text.replace(f'host = "{NAMES[1]}"', f'host = ["{NAMES[1]}", "{WILDCARD}"]'))
    site.run("secrets", "set", "EAB_KEY", "-e", "lab", stdin=base64.urlsafe_b64encode(os.urandom(32)).decode())
    with standing(site):
        yield site


@pytest.fixture(scope="module")
def fast(site: LabSite) -> LabSite:
    """The same site with another CA, whose certificates end soon."""
    shorter = f's/("certificateValidityPeriod": )[0-9]+/\\1{LIFETIME}/'
    on(site, "internet", f"sed -Ei '{shorter}' /etc/pebble/config.json && systemctl restart pebble")
    for balancer in BALANCERS:
        timer = "/etc/systemd/system/colonnade-certificates.timer.d"
        on(site, balancer, f"mkdir -p {timer} && printf '{EVERY}' >{timer}/test.conf")
        on(site, balancer, "systemctl daemon-reload && systemctl restart colonnade-certificates.timer")
    take_another_ca(site, "fast")
    for name in (*NAMES, TENANT):
        await_true(lambda name=name: is_trusted_everywhere(site, name), 60)
    return site


def is_trusted_everywhere(site: LabSite, name: str) -> bool:
    return not any(visit(site, name, 1, site.address_of(balancer)).failures for balancer in BALANCERS)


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
    return ssl.create_default_context(cadata=on(site, "internet", ROOT))


def visit(site: LabSite, name: str, times: int, address: str | None = None) -> Visits:
    visits, tls = Visits(), trust(site)
    for _ in range(times):
        _connect(visits, tls, address or str(urlsplit(site.addresses[0]).hostname), name)
    return visits


def _connect(visits: Visits, tls: ssl.SSLContext, address: str, name: str) -> None:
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
            _connect(visits[name], tls, next(addresses), name)

    threads = [threading.Thread(target=work, args=(name,)) for name in names]
    for thread in threads:
        thread.start()
    try:
        yield visits
    finally:
        done.set()
        for thread in threads:
            thread.join()


def point(site: LabSite, name: str, address: str) -> None:
    """Changes the name's DNS record."""
    update = f"server 127.0.0.1\nupdate delete {name} A\nupdate add {name} 1 A {address}\nsend"
    on(site, "internet", f"nsupdate -y {':'.join(DNS_KEY)} <<'END'\n{update}\nEND")


def journal(site: LabSite, words: str) -> list[str]:
    lines = [on(site, server, "journalctl -u colonnade-certificates -o cat --no-pager") for server in BALANCERS]
    return re.findall(rf"^(\S+): {words}", "\n".join(lines), re.MULTILINE)


def test_each_name_gets_one_certificate_that_all_load_balancers_show(site: LabSite) -> None:
    for name in NAMES:
        seen = [visit(site, name, 1, site.address_of(balancer)) for balancer in BALANCERS]
        assert [visits.failures for visits in seen] == [[], [], []]
        assert len({serial for visits in seen for serial in visits.serials}) == 1
    assert sorted(journal(site, "new certificate")) == sorted([*NAMES, WILDCARD])
    assert "signed by CN=Pebble" in site.run("status", "-e", "lab").stdout


def test_a_wildcard_is_ordered_by_dns(site: LabSite) -> None:
    """The record that the CA has asked for is gone afterwards."""
    seen = [visit(site, TENANT, 1, site.address_of(balancer)) for balancer in BALANCERS]
    assert [visits.failures for visits in seen] == [[], [], []]
    assert len({serial for visits in seen for serial in visits.serials}) == 1
    assert "CERTIFICATE" in visit(site, f"below.{TENANT}", 1).failures[0]
    assert on(site, "a", f"dig +short TXT _acme-challenge.{NAMES[1]}") == ""


def test_tls_follows_mozillas_intermediate_profile(site: LabSite, tmp_path: Path) -> None:
    """As sslyze checks it: protocols, ciphers, curves, the chain and known attacks."""
    root, host = tmp_path / "root.pem", str(urlsplit(site.addresses[0]).hostname)
    root.write_text(on(site, "internet", ROOT))
    scan = ["sslyze", "--mozilla_config=intermediate", f"--certinfo_ca_file={root}", f"--sni={NAMES[0]}", f"{host}:443"]
    scanned = subprocess.run([find_uv_bin(), "tool", "run", f"--from={SSLYZE}", *scan], capture_output=True, text=True)
    assert scanned.returncode == 0, scanned.stdout[-2000:]


def test_the_ca_knows_its_customers(site: LabSite) -> None:
    assert '"externalAccountBindingRequired": true' in on(site, "internet", "cat /etc/pebble/config.json")


def test_an_account_that_the_ca_has_closed_is_replaced_with_the_email(site: LabSite) -> None:
    credentials = "CREDENTIALS_DIRECTORY=/etc/colonnade/certificates"
    on(site, "a", f"{credentials} python3 - <<'END'\n{CLOSE_ACCOUNT}\nEND")
    take_another_ca(site, "closed")
    on(site, "a", ORDER)
    assert "deactivated" in site.run("status", "-e", "lab", check=False).stdout
    site.spec.write_text(site.spec.read_text().replace("eab = ", 'email = "ops@example.com"\neab = '))
    site.run("apply", "-e", "lab", "--yes")
    take_another_ca(site, "open")
    before = visit(site, NAMES[0], 1, site.address_of("a")).serials
    on(site, "a", ORDER)
    assert visit(site, NAMES[0], 1, site.address_of("a")).serials.keys().isdisjoint(before)


def test_the_renewals_of_two_years_fail_no_connection(fast: LabSite) -> None:
    with visitors(fast, *NAMES, TENANT) as visits:
        await_true(lambda: all(len(seen.serials) > RENEWALS for seen in visits.values()), RENEWALS * LIFETIME)
    assert [seen.failures for seen in visits.values()] == [[], [], []]


def test_while_the_ca_is_away_certificates_stay_and_are_renewed_afterwards(fast: LabSite) -> None:
    with visitors(fast, *NAMES) as visits:
        fast.lab("cut", "internet")
        time.sleep(OUTAGE)
        fast.lab("heal", "internet")
        time.sleep(LIFETIME)
    assert [seen.failures for seen in visits.values()] == [[], []]


def test_a_name_that_points_elsewhere_stops_no_other(fast: LabSite) -> None:
    point(fast, NAMES[1], "192.0.2.1")
    time.sleep(1.2 * LIFETIME)
    assert visit(fast, NAMES[0], 3).failures == []
    status = fast.run("status", "-e", "lab", check=False).stdout
    assert f"{NAMES[1]}" in status and "192.0.2.1" in status
    point(fast, NAMES[1], str(urlsplit(fast.addresses[0]).hostname))
    # A start by hand joins a run of the timer that is under way, so it may take a second one.
    await_true(lambda: on(fast, "a", ORDER) is not None and not visit(fast, NAMES[1], 1).failures, 60)


def test_a_load_balancer_that_was_away_returns_with_a_valid_certificate(fast: LabSite) -> None:
    """It was off until after its certificates had ended."""
    address = fast.address_of("c")
    fast.lab("stop", "c")
    time.sleep(1.2 * LIFETIME)
    tls, visits = trust(fast), Visits()
    fast.lab("start", "c")
    deadline = time.monotonic() + 60
    while not visits.serials and time.monotonic() < deadline:
        _connect(visits, tls, address, NAMES[0])
    assert visits.serials
    assert not [failure for failure in visits.failures if "CERTIFICATE" in failure]
