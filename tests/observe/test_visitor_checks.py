"""Names and certificates as a visitor finds them."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.components.public_certificates.options import CertificateOptions
from colonnade.model.site import Site, VirtualAddress
from colonnade.observe import visitor_checks
from tests.onhost.bucket import serving
from tests.sites import example, with_options


def site(name: str, ca: str | None = None) -> Site:
    local = replace(example("trio"), domain=name, vips=(VirtualAddress("127.0.0.1", "a"),))
    return with_options(local, CertificateOptions(ca=ca))


def test_a_certificate_needs_a_known_ca_and_the_name(tmp_path: Path) -> None:
    with serving(tmp_path) as server:
        ca = (tmp_path / "storage.pem").read_text()
        sites = (site("127.0.0.1", ca), site("127.0.0.1"), site("shop.test", ca))
        assert [asyncio.run(visitor_checks.certificate_problems(it, server.port)) for it in sites] == [
            [],
            ["127.0.0.1: its certificate is from an unknown CA"],
            ["shop.test: its certificate is not valid for shop.test"],
        ]


@pytest.mark.parametrize(
    ("found", "problems"),
    [({"127.0.0.1"}, []), ({"192.0.2.1"}, ["DNS of shop.test lacks 127.0.0.1 and has 192.0.2.1, no balancer"])],
)
def test_a_name_leads_to_the_virtual_address(
    monkeypatch: pytest.MonkeyPatch, found: set[str], problems: list[str]
) -> None:
    monkeypatch.setattr(visitor_checks, "look_up", lambda name: asyncio.sleep(0, found))
    assert asyncio.run(visitor_checks.name_problems(site("shop.test"))) == problems
