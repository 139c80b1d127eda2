"""Which app servers a web server of a large site uses, and that deploys and drains reach the workers of all."""

from __future__ import annotations

import re
from collections import Counter
from functools import cache

import pytest
from bench.design_1000 import Tiers, site
from bench.health_checks import BACKEND, SITES, checks

from colonnade.components.local_proxy import CONFIG
from colonnade.components.local_proxy.subsets import subset, subset_count, subset_of
from colonnade.model.design import Design
from colonnade.model.site import Role, Server, Site
from tests.sites import design_of, designed, file_of

LINE = re.compile(r"^    server (\S+)-\d+b? \S+ (check weight [1-9]|weight 0 )", re.MULTILINE)


def tiers(webs: int, apps: int) -> Tiers:
    return {
        "all": (3, frozenset(Role) - {Role.WEB, Role.APP}),
        "web": (webs, frozenset({Role.WEB})),
        "app": (apps, frozenset({Role.APP})),
    }


@cache
def large() -> Design:
    return design_of(site(tiers(10, 40)))


def lines(web: str) -> dict[str, set[str]]:
    """How the workers of each app server are in the backend of the app, on a web server."""
    (backend,) = BACKEND.findall(file_of(large(), web, CONFIG))
    found: dict[str, set[str]] = {}
    for server, how in LINE.findall(backend):
        found.setdefault(server, set()).add(how.split()[0])
    return found


@pytest.mark.parametrize(("webs", "apps", "count"), [(2, 2, 1), (9, 400, 1), (100, 39, 1), (10, 40, 2), (100, 880, 20)])
def test_only_large_sites_have_subsets(webs: int, apps: int, count: int) -> None:
    assert subset_count(site(tiers(webs, apps))) == count


def test_a_web_server_checks_its_subset_and_knows_the_others() -> None:
    first, second = lines("web1"), lines("web2")
    assert len(first) == len(second) == 40
    for server, how in first.items():
        assert sorted([*how, *second[server]]) == ["check", "weight"]
    assert list(first.values()).count({"check"}) == 20


def test_without_a_healthy_worker_a_web_server_tries_those_of_all() -> None:
    last = file_of(large(), "web1", CONFIG).partition("\nbackend any-web\n")[2]
    assert last.count("\n    server app") == 40 * 2 * 2
    assert "weight 0" not in last


def test_a_lost_zone_leaves_every_web_server_the_other() -> None:
    """Even if the file lists them in turn."""
    plain = site(tiers(10, 40))
    servers = tuple(
        Server(s.name, s.address, s.roles, zone="ab"[i % 2], backup=i % 4 > 1) for i, s in enumerate(plain.servers)
    )
    zoned = Site(plain.name, plain.domain, plain.vips, servers, plain.apps, plain.operators)
    for number in range(2):
        kinds = Counter((zoned.by_name[name].zone, zoned.by_name[name].backup) for name in subset(zoned, number))
        assert kinds == {("a", False): 5, ("a", True): 5, ("b", False): 5, ("b", True): 5}
    assert Counter(subset_of(zoned, web) for web in zoned.with_role(Role.WEB)) == {0: 5, 1: 5}


def test_the_benchmark_counts_what_web_servers_ask() -> None:
    # Two web servers, four workers: every half second.
    assert checks(designed("guestbook")) == 2 * 4 * 2
    assert checks(large()) == 10 * 40 * 2
    assert [sum(count for count, _ in tiers.values()) for tiers in SITES] == [3, 10, 100, 1000]
