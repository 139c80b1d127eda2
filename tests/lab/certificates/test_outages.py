"""Certificates are renewed while something is broken."""

from __future__ import annotations

import re
import time
from urllib.parse import urlsplit

import pytest

from colonnade.spec.lab_site import DNS_KEY
from tests.lab.certificates.visits import (
    LIFETIME,
    NAMES,
    ORDER,
    Visits,
    await_true,
    connect,
    trust,
    visit,
    visitors,
)
from tests.lab.machines import on
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(2400)]
# Seconds for which the CA is away. Retries of TCP follow 1, 3, 7 and 15 s after the first.
OUTAGE = 15


def point(site: LabSite, name: str, address: str) -> None:
    """Changes the name's DNS record."""
    update = f"server 127.0.0.1\nupdate delete {name} A\nupdate add {name} 1 A {address}\nsend"
    on(site, "internet", f"nsupdate -y {':'.join(DNS_KEY)} <<'END'\n{update}\nEND")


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
    refusal = re.compile(f"{NAMES[1]}.*192.0.2.1")
    await_true(lambda: bool(refusal.search(fast.run("status", "-e", "lab", check=False).stdout)), LIFETIME)
    assert visit(fast, NAMES[0], 3).failures == []
    # The timer does not ask the CA again so soon.
    await_true(lambda: f"{NAMES[1]}: no order before" in on(fast, "a", "journalctl -u colonnade-certificates"), 60)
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
        connect(visits, tls, address, NAMES[0])
    assert visits.serials
    assert not [failure for failure in visits.failures if "CERTIFICATE" in failure]
