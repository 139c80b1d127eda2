"""Specs that are valid, and that a provider would not serve as the operator expects."""

from __future__ import annotations

import pytest
import yaml

from colonnade.components.alertmanager import CONFIG
from colonnade.components.public_certificates.api import provider_settings
from colonnade.components.public_certificates.options import DnsTable
from colonnade.onhost.programs.public_certificates import dns_record
from tests.sites import VAULT, design_of, file_of
from tests.spec.conftest import ALL, APP, HEAD, Loads

DNS = 'dns = { provider = "hetzner", secrets = { auth_token = "DNS_TOKEN" } }'
TWO_VIPS = HEAD.replace('"10.0.0.10"', '["203.0.113.7", "203.0.113.8"]')


@pytest.mark.parametrize(
    ("spec", "warning"),
    [
        (f'{TWO_VIPS}mover = "digitalocean"\n{ALL}{APP}', "a Droplet cannot have two"),
        (f'{ALL}[certificates]\nfrom = "letsencrypt"\n{DNS}\n', "a project of its own"),
        (f'{ALL}[certificates]\nfrom = "zerossl"\n', "add eab"),
    ],
)
def test_check_warns(loads: Loads, spec: str, warning: str) -> None:
    assert any(warning in note.text for note in loads(spec).notes if note.severity == "warning")
    assert not any(warning in note.text for note in loads(ALL).notes)


@pytest.mark.parametrize(
    ("provider", "ttl", "sent"),
    [("desec", None, 3600), ("inwx", None, 300), ("hetzner", None, 60), ("desec", 900, 900)],
)
def test_a_record_has_a_ttl_that_its_provider_takes(
    monkeypatch: pytest.MonkeyPatch, provider: str, ttl: int | None, sent: int
) -> None:
    monkeypatch.setattr(dns_record, "zone_of", lambda name: "example.com")
    monkeypatch.setattr("lexicon.client.Client", lambda config: config)
    config = dns_record.client(provider_settings(DnsTable(provider=provider, ttl=ttl), VAULT), "shop.example.com")
    assert config.resolve("lexicon:ttl") == sent


def test_the_watchdog_is_called_at_each_turn(loads: Loads) -> None:
    """Alertmanager repeats only at a turn of the group, and with equal intervals it skips every second one."""
    site = loads(f'{ALL}[alerts]\nwatchdog = "https://watch.example.net/shop"\n').site
    routes = yaml.safe_load(file_of(design_of(site), "a", CONFIG))["route"]["routes"]
    (route,) = (route for route in routes if route["receiver"] == "watchdog")
    assert route["group_interval"] == "1m" and int(route["repeat_interval"].removesuffix("s")) < 60
