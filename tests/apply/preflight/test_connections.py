"""Who must reach whom follows from the listeners that the firewall is made of."""

from __future__ import annotations

from dataclasses import replace

from colonnade.apply.preflight.connections import connection_findings, connections, connections_to_try
from colonnade.apply.preflight.facts import Connection, Result
from colonnade.components.nftables import inbound
from colonnade.model.site import Role
from tests.apply.preflight.servers import all_healthy, applied, healthy
from tests.sites import designed

LAYOUT = designed("guestbook").layout
SITE = LAYOUT.site
TO_POSTGRES = Connection("app1", "db1", "tcp", 5432)
FROM_VISITORS = Connection("", "lb1", "tcp", 443)


def test_they_are_what_the_firewall_lets_in() -> None:
    for server in SITE.servers:
        rules = inbound(LAYOUT, frozenset(LAYOUT.listeners_on[server.name]))
        allowed = {
            (port, address) for addresses, _, port in rules for address in addresses or () if address in ADDRESSES
        }
        opened = {
            (c.port, SITE.by_name[c.source].address)
            for c in connections(LAYOUT)
            if c.target == server.name and c.source
        }
        assert opened == {(port, address) for port, address in allowed if address != server.address}


ADDRESSES = {server.address for server in SITE.servers}


def test_new_servers_are_tried_on_every_free_port() -> None:
    facts = all_healthy(SITE)
    assert connections_to_try(LAYOUT, facts) == connections(LAYOUT)
    facts["db1"] = healthy(SITE, "db1", ports={5432: "postgresql.service"})
    assert set(connections(LAYOUT)) - set(connections_to_try(LAYOUT, facts)) == {
        c for c in connections(LAYOUT) if (c.target, c.port) == ("db1", 5432)
    }


POSTGRES = {5432: "patroni.service"}


def test_a_running_site_is_tried_where_its_daemons_listen_and_its_rules_are_current() -> None:
    facts = {name: healthy(SITE, name, actual=applied(SITE)) for name in SITE.by_name}
    assert connections_to_try(LAYOUT, facts) == []
    facts["db1"] = healthy(SITE, "db1", actual=applied(SITE), ports=POSTGRES)
    assert TO_POSTGRES in connections_to_try(LAYOUT, facts)
    before = tuple(replace(s, roles=frozenset({Role.WEB})) if s.name == "app1" else s for s in SITE.servers)
    facts["db1"] = healthy(SITE, "db1", actual=replace(applied(SITE), servers=before), ports=POSTGRES)
    assert TO_POSTGRES not in connections_to_try(LAYOUT, facts)


def test_a_new_server_is_not_let_in_yet() -> None:
    facts = {name: healthy(SITE, name, actual=applied(SITE), ports=POSTGRES) for name in SITE.by_name}
    facts["app1"] = healthy(SITE, "app1")
    tried = {name for c in connections_to_try(LAYOUT, facts) for name in (c.source, c.target)}
    assert tried == {"app2", "db1", "db2", "db3"}


def test_this_computer_stands_for_visitors_where_it_reaches_the_address_itself() -> None:
    facts = all_healthy(SITE)
    assert FROM_VISITORS in connections_to_try(LAYOUT, facts)
    facts["lb1"] = healthy(SITE, "lb1", is_direct=False)
    assert FROM_VISITORS not in connections_to_try(LAYOUT, facts)


def findings(results: dict[Connection, Result]) -> list[str]:
    return [f"{f.severity}: {f.server}: {f.problem}; {f.hint}" for f in connection_findings(LAYOUT, results)]


def test_what_fails_alike_is_one_finding() -> None:
    failed = Result("timeout")
    assert findings(
        {
            TO_POSTGRES: failed,
            replace(TO_POSTGRES, source="app2"): failed,
            replace(TO_POSTGRES, port=8008): failed,
            replace(TO_POSTGRES, port=8008, source="app2"): failed,
            replace(TO_POSTGRES, target="db2"): Result("", "10.0.0.31"),
            Connection("lb1", "lb2", "vrrp", 0): failed,
            FROM_VISITORS: Result("refused"),
        }
    ) == [
        "error: db1: cannot be reached from app1, app2 on TCP ports 5432, 8008: no answer; "
        "allow TCP ports 5432, 8008 from 10.0.0.31, 10.0.0.32 in the provider's firewall",
        "error: lb2: cannot be reached from lb1 on IP protocol 112 (VRRP): no answer; "
        "allow IP protocol 112 (VRRP) from 203.0.113.2 in the provider's firewall",
        "warning: lb1: cannot be reached from this computer on TCP port 443: refused; "
        "a firewall rejects it: allow TCP port 443 from anywhere",
    ]


def test_a_server_that_arrives_from_another_address_would_be_refused() -> None:
    assert findings({TO_POSTGRES: Result("", "192.168.7.3")}) == [
        "error: app1: db1 sees it come from 192.168.7.3, and would refuse it: the spec has 10.0.0.31; "
        'the address that the others see: address = "192.168.7.3"'
    ]
