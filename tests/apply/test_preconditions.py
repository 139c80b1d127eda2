"""Before anything is changed: nobody else's program stands where one of ours is to stand."""

from __future__ import annotations

from dataclasses import replace

import pytest

from colonnade.apply.preconditions import require_free_ports, require_supported_debian
from colonnade.design import design
from colonnade.errors import UserError
from colonnade.model.actual import Actual
from tests.apply.machine import Machine
from tests.sites import FACTS, VAULT, designed

ACTUAL = Machine().actual()


def with_debian(version: str) -> Actual:
    return replace(ACTUAL, facts=replace(ACTUAL.facts, debian=version))


@pytest.mark.parametrize("version", ["14", "forky"])
def test_servers_without_a_database_may_have_the_next_debian(version: str) -> None:
    servers = designed("guestbook").servers
    moved = {name: with_debian(version) for name in servers if name.startswith(("lb", "web", "app"))}
    require_supported_debian(designed("guestbook"), dict.fromkeys(servers, ACTUAL) | moved)


def test_a_debian_without_what_a_role_needs_is_refused_with_the_reason() -> None:
    moved = {"app1": with_debian("12"), "db1": with_debian("14")}
    with pytest.raises(UserError) as caught:
        require_supported_debian(designed("guestbook"), moved)
    assert str(caught.value).splitlines() == [
        "app1: Debian 12 has too old versions of HAProxy, PgBouncer and PostgreSQL; nothing was changed",
        "  try: install Debian 13 there; a whole site moves to the next Debian through a standby",
        "  db1: the site has PostgreSQL 17, so a server for db, etcd, cache needs Debian 13",
    ]


def test_a_whole_site_may_have_the_next_debian_and_then_no_database_server_an_older_one() -> None:
    site, newer = designed("guestbook").layout.site, with_debian("14")
    made = design(site, VAULT, dict.fromkeys(site.by_name, replace(FACTS, debian="14", debian_postgres="42")))
    require_supported_debian(made, dict.fromkeys(site.by_name, newer) | {"app1": ACTUAL})
    with pytest.raises(UserError, match=r"db1: the site has PostgreSQL 42, so .* needs Debian 14"):
        require_supported_debian(made, {"db1": ACTUAL})


def test_free_ports_are_free() -> None:
    require_free_ports(designed("guestbook"), {name: holding({}) for name in designed("guestbook").servers})


def test_a_port_that_is_held_is_named_with_its_holder() -> None:
    with pytest.raises(UserError) as caught:
        require_free_ports(designed("guestbook"), {"lb1": holding({443: ("apache2.service", 812)})})
    assert str(caught.value).splitlines() == [
        "lb1: port 443, which haproxy needs, is held by apache2.service (process 812); nothing was changed",
        "  try: disable it: systemctl disable --now apache2.service",
    ]


def test_every_held_port_is_told_at_once() -> None:
    held = {
        "lb1": holding({80: ("apache2.service", 1), 443: ("apache2.service", 1)}),
        "db1": holding({5432: ("pg", 2)}),
        "app1": holding({8001: ("gunicorn.service", 3)}),
    }
    with pytest.raises(UserError) as caught:
        require_free_ports(designed("guestbook"), held)
    text = str(caught.value)
    assert all(f"port {port}," in text for port in (80, 443, 5432, 8001))


@pytest.mark.parametrize(
    ("server", "port", "holder"),
    [
        ("web1", 443, "apache2.service"),
        ("lb1", 8080, "java.service"),
        ("lb1", 22, "ssh.service"),
        ("lb1", 443, "haproxy.service"),
        ("db1", 5432, "patroni.service"),
        ("app1", 8001, "colonnade-web@1.service"),
    ],
)
def test_ports_nobody_needs_and_our_own_units_are_no_problem(server: str, port: int, holder: str) -> None:
    require_free_ports(designed("guestbook"), {server: holding({port: (holder, 7)})})


def holding(ports: dict[int, tuple[str, int]]) -> Actual:
    return replace(Machine().actual(), ports=ports)
