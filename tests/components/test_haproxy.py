"""How the edge spreads requests: each choice of the spec, in HAProxy's words."""

from __future__ import annotations

import re
from dataclasses import replace
from ipaddress import ip_network

import pytest

from colonnade.components.haproxy import CONFIG, RECENT
from colonnade.components.haproxy.host_conditions import acl
from colonnade.components.haproxy.options import HaproxyOptions
from colonnade.components.haproxy.probes import read_stat
from colonnade.model.probe import Output
from colonnade.model.resources import File
from colonnade.model.site import Role, Site
from tests.generated.firewall import accepts
from tests.sites import changed, design_of, designed, example, file_of, with_options


@pytest.mark.parametrize(
    ("algorithm", "words"),
    [
        ("roundrobin", "roundrobin"),
        ("leastconn", "leastconn"),
        ("random", "random(2)"),
        ("source", "source"),
        ("uri", "uri whole"),
        ("first", "first"),
    ],
)
def test_each_algorithm_in_haproxys_words(algorithm: str, words: str) -> None:
    text = config(balanced(algorithm=algorithm))
    # When none is well all are tried in turns, whatever is asked for.
    assert re.findall(r"^    balance (.*)$", text, re.MULTILINE) == [words, words, "roundrobin"]


def test_a_backup_and_a_weight_are_said() -> None:
    site = example("guestbook")
    site = changed(site, "web1", replace(site.by_name["web1"], weight=200))
    site = changed(site, "web2", replace(site.by_name["web2"], backup=True))
    assert servers(config(site)) == {
        "web1": "10.0.0.21:8443 weight 200 tcp-ut 7s",
        "web2": "10.0.0.22:8443 weight 100 tcp-ut 7s backup",
    }


def test_only_the_hop_to_the_same_servers_nginx_has_no_tls() -> None:
    hops = re.findall(r"server (\w+) (\S+):8443( ssl verify required)?", file_of(designed("trio"), "b", CONFIG))
    assert {(name, address == "127.0.0.1", bool(tls)) for name, address, tls in hops} == {
        ("a", False, True),
        ("b", True, False),
        ("c", False, True),
    }


def test_visitors_stay_on_one_server_only_when_asked() -> None:
    assert "cookie" not in config(balanced(sticky=False))
    text = config(balanced(sticky=True))
    assert "    cookie colonnade insert indirect nocache httponly secure attr SameSite=Lax\n" in text
    assert servers(text)["web2"] == "10.0.0.22:8443 weight 100 tcp-ut 7s cookie web2"


def test_limits_are_the_ones_asked_for() -> None:
    text = config(balanced(rate=77, connections=9, trusted=("192.0.2.0/24", "2001:db8::/32")))
    assert "{ sc_http_req_rate(0) gt 77 }" in text
    assert "{ sc_conn_cur(0) gt 9 }" in text
    assert "    acl trusted src 192.0.2.0/24 2001:db8::/32\n" in text
    assert "table per_address unless trusted\n" in text


def test_without_limits_nobody_is_counted() -> None:
    text = config(balanced(rate=0, connections=0))
    assert not re.search("429|track-sc0|per_address", text)


def test_one_limit_needs_no_other() -> None:
    assert "sc_conn_cur(0) gt" not in config(balanced(connections=0))
    assert "sc_http_req_rate(0) gt" not in config(balanced(rate=0))
    for options in ({"connections": 0}, {"rate": 0}):
        assert "stick-table type ipv6" in config(balanced(**options))


def test_no_line_of_a_list_has_more_words_than_haproxy_takes() -> None:
    lines = acl("front", "src", [f"192.0.2.{number}" for number in range(200)]).splitlines()
    assert sum(len(line.split()) - 3 for line in lines) == 200
    assert max(len(line.split()) for line in lines) < 64


def test_recent_requests_are_read_from_the_ring_that_they_are_logged_to() -> None:
    (ring,) = set(re.findall(r"^    log ring@(\S+) ", file_of(designed("guestbook"), "lb1", CONFIG), re.MULTILINE))
    assert f"show events {ring} " in RECENT


def test_ipv6_addresses_stand_in_brackets() -> None:
    site = example("guestbook")
    site = changed(site, "web1", replace(site.by_name["web1"], address="fd00::21"))
    assert servers(config(site))["web1"] == "[fd00::21]:8443 weight 100 tcp-ut 7s"


def test_every_balancer_has_the_same_configuration() -> None:
    design = designed("guestbook")
    texts = {f.content for s in design.layout.with_role(Role.LB) for _, f in design.servers[s.name].all(File)
             if f.path == CONFIG}  # fmt: skip
    assert len(texts) == 1


@pytest.mark.parametrize(
    ("states", "status", "text"),
    [
        (("UP", "UP"), "ok", "2 of 2 web servers up"),
        (("UP 1/2", "DOWN"), "degraded", "1 of 2 web servers up"),
        (("DOWN", "MAINT"), "down", "0 of 2 web servers up"),
        ((), "down", "haproxy does not answer"),
    ],
)
def test_the_probe_counts_web_servers(states: tuple[str, ...], status: str, text: str) -> None:
    rows = [f"web,web{rank},{',' * 14},{state},100\n" for rank, state in enumerate(states, start=1)]
    answer = "".join(["# pxname,svname,…\n", *rows, f"web,BACKEND,{',' * 14},UP,\n"] if states else [])
    assert read_stat(Output(0 if states else 1, answer))[:2] == (status, text)


def test_behind_a_front_the_load_balancers_reach_each_other_for_their_checks() -> None:
    design = design_of(replace(balanced(front=["198.51.100.0/24"], client="proxy"), operators=("192.0.2.0/24",)))
    ((address, port),) = re.findall(r"server lb2 (\S+):(\d+)$", file_of(design, "lb1", CONFIG), re.MULTILINE)
    packet = {"source": design.servers["lb1"].server.address, "target": address, "port": int(port)}
    assert accepts(file_of(design, "lb2", "/etc/nftables.conf"), "input", **packet)


def test_a_front_that_includes_the_sites_own_network_expects_no_proxy_header_from_its_servers() -> None:
    address = balanced().by_name["lb2"].address
    whole_network = config(balanced(front=[str(ip_network(f"{address}/16", strict=False))], client="proxy"))
    assert re.search(rf"acl own_server src .*\b{address}\b", whole_network)
    assert "expect-proxy layer4 if front !own_server\n" in whole_network
    assert "own_server" not in config(balanced(front=[f"{address}/32", "198.51.100.0/24"], client="proxy"))


def balanced(**options: object) -> Site:
    return with_options(example("guestbook"), HaproxyOptions.model_validate(options))


def config(site: Site) -> str:
    return next(file.content for _, file in design_of(site).servers["lb1"].all(File) if file.path == CONFIG)


def servers(text: str) -> dict[str, str]:
    """Name: the rest of its line, of the web servers that are checked."""
    backend = text.partition("\nbackend web\n")[2].partition("\nbackend ")[0]
    without_tls = re.sub(r" ssl .* alpn \S+", "", backend)
    return {name: rest.rstrip() for name, rest in re.findall(r"^    server (\S+) (.*)$", without_tls, re.MULTILINE)}
