"""Certificates that browsers trust, from a CA in the lab."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from uv import find_uv_bin

from colonnade.lab.internet import PRINT_ROOT
from colonnade.model.resources import ARCHIVES
from tests.lab.certificates.visits import (
    BALANCERS,
    NAMES,
    ORDER,
    TENANT,
    WILDCARD,
    take_another_ca,
    visit,
)
from tests.lab.machines import on
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(2400)]
SSLYZE = "sslyze==6.3.1"
CLOSE_ACCOUNT = f"""
import glob, json, sys
(archive,) = glob.glob("{ARCHIVES}/order-*.zip")
sys.path.insert(0, archive)
from colonnade.onhost.programs.public_certificates import order
client = order.connect(json.load(open("/etc/colonnade/certificates/settings.json")), [])
client.deactivate_registration(client.net.account)
"""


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
    root.write_text(on(site, "internet", PRINT_ROOT))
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
