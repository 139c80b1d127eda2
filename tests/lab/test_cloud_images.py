"""A site on servers of cloud images comes up like one on lab machines, and each reboot leaves it as it is."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace

import pytest

from colonnade import lab
from colonnade.cli.common.session import open_session
from colonnade.cli.lab import spec_of
from tests.lab.cloud_images import PACKAGES, USER, script
from tests.lab.machines import on
from tests.lab.rented import write_environment
from tests.lab.sites import LabSite, copied
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]
SITE = ("-e", "rented")
NETWORKS = {"a": "ifupdown", "b": "netplan", "c": "netplan"}


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    """Machines that nothing was applied to yet."""
    site = copied("trio", tmp_path_factory.mktemp("cloud"))
    spec = spec_of(open_session(site.spec, "lab"))
    lab.down(spec)
    try:
        lab.up(replace(spec, packages=(*spec.packages, *PACKAGES)), print)
        for server, network in NETWORKS.items():
            on(site, server, script(spec, server, network))
            reboot(site, server)
        write_environment(site)
        yield site
    finally:
        lab.down(spec)


def reboot(site: LabSite, server: str) -> None:
    site.lab("stop", server)
    site.lab("start", server)
    on(site, server, "sudo cloud-init status --wait && sync", USER)


def is_serving(site: LabSite) -> bool:
    status = json.loads(site.run("status", *SITE, "-o", "json", check=False).stdout)
    return bool(status["verdict"] == "serving")


def test_the_servers_are_as_their_provider_made_them(site: LabSite) -> None:
    assert on(site, "a", "systemctl is-active networking", USER).strip() == "active"
    assert "netplan" in on(site, "b", "networkctl status host0", USER)
    for server in NETWORKS:
        assert on(site, server, "hostname", USER).strip() == f"vm-{server}"


def test_the_site_comes_up_and_reboots_change_nothing(site: LabSite) -> None:
    site.run("apply", *SITE, "--yes")
    site.run("deploy", *SITE)
    until(lambda: is_serving(site), "not serving after the first deploy")
    for server in NETWORKS:
        reboot(site, server)
        until(lambda: is_serving(site), f"not serving after the reboot of {server}")
        assert "nothing to do" in site.run("plan", *SITE).stdout
