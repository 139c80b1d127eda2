"""No outgoing connection can take the port of a daemon or a worker."""

from dataclasses import replace

from colonnade.components.base import SYSCTL
from tests.sites import design_of, example, file_of


def reserved(site):
    return file_of(design_of(site), "a", SYSCTL).partition("ip_local_reserved_ports = ")[2].partition("\n")[0]


def test_the_ports_of_the_local_proxy_sentinel_and_later_apps_are_reserved():
    site = example("trio")
    assert reserved(site) == "15432-15433,26379"
    apps = tuple(replace(site.apps[0], name=f"app{n}", hosts=(f"{n}.example.com",), workers=2) for n in range(10))
    assert reserved(replace(site, apps=apps)) == "15432-15433,20001-20002,20051-20052,26379"
