"""A site with certificates from the lab's public CA."""

from __future__ import annotations

import base64
import os
from collections.abc import Iterator

import pytest

from colonnade.lab.internet import AWAIT_ROOT
from tests.lab.certificates.visits import (
    BALANCERS,
    LIFETIME,
    NAMES,
    TENANT,
    WILDCARD,
    await_true,
    take_another_ca,
    visit,
)
from tests.lab.conftest import standing
from tests.lab.machines import on
from tests.lab.sites import LabSite, copied

TABLE = """
[certificates]
from = "letsencrypt"
eab = { id = "kid-1", key = "EAB_KEY" }
dns = { provider = "hetzner", secrets = { auth_token = "DNS_TOKEN" } }
"""
# The timer of these tests, in place of one each hour.
EVERY = "[Timer]\nOnCalendar=\nOnCalendar=*:*:0/5\nRandomizedDelaySec=0\nAccuracySec=1s\n"
# Pebble skips the challenge in half of the orders for a name that has passed it before. With 0, in one of a hundred.
CHALLENGE_AGAIN = "sed -i '/^ExecStart/a Environment=PEBBLE_AUTHZREUSE=0' /etc/systemd/system/pebble.service"


@pytest.fixture(scope="package")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    site = copied("pair", tmp_path_factory.mktemp("certificates"), TABLE)
    text = site.spec.read_text()
    site.spec.write_text(text.replace(f'host = "{NAMES[1]}"', f'host = ["{NAMES[1]}", "{WILDCARD}"]'))
    site.run("secrets", "set", "EAB_KEY", "-e", "lab", stdin=base64.urlsafe_b64encode(os.urandom(32)).decode())
    with standing(site):
        yield site


@pytest.fixture(scope="package")
def fast(site: LabSite) -> LabSite:
    """The same site with another CA, whose certificates end soon."""
    shorter = f's/("certificateValidityPeriod": )[0-9]+/\\1{LIFETIME}/'
    on(site, "internet", f"{CHALLENGE_AGAIN} && systemctl daemon-reload")
    on(site, "internet", f"sed -Ei '{shorter}' /etc/pebble/config.json && systemctl restart pebble")
    on(site, "internet", AWAIT_ROOT)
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
