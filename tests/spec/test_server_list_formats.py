"""A list is read by its structure and header, and what is no server is named."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from colonnade.errors import UserError
from colonnade.spec.server_list import listed_servers, read_server_list
from colonnade.spec.suggested_roles import suggest

TWO = {"web1": {"10.1.0.5"}, "db1": {"10.1.0.6"}}
PAIRS = {"web1": {"10.1.0.5", "198.51.100.5"}, "db1": {"10.1.0.6", "198.51.100.6"}}
NUMBERS = (("web1", 5), ("db1", 6))


def servers(text: str) -> dict[str, set[str]]:
    listed = listed_servers(text).servers
    by_name = {server.name: set(server.addresses) for server in listed}
    assert len(by_name) == len(listed)
    return by_name


@pytest.mark.parametrize(
    "text",
    [
        "City,Name,IP,Netmask,Gateway\nOslo,web1,10.1.0.5,255.255.0.0,10.1.0.1\nOslo,db1,10.1.0.6,255.255.0.0,10.1.0.2",
        'Note;Host name;IP address\n"old; slow";web1;10.1.0.5\n;db1;10.1.0.6\n;;\n',
        'Name,Note,IP\nweb1,"was\n10.1.0.9",10.1.0.5\ndb1,,10.1.0.6',
        "```yaml\n\x1b[32mweb1\x1b[0m:\u00a010.1.0.5\ndb1: 10.1.0.6\n```",
        "STATE NAME IPV4\nup web1 10.1.0.5\nup db1 10.1.0.6",
        "PLAN        NAME   IP\nsmall one   web1   10.1.0.5\n            db1    10.1.0.6  # was 10.1.0.9",
        "+--+\n| ID | Name | Networks |\n+--+\n| ab | web1 | lan=10.1.0.5 |\n| 12 | db1 | lan=10.1.0.6 |\n+--+",
        "# name   ip\nweb1    10.1.0.5\ndb1     10.1.0.6",
        "# server addresses\n10.1.0.5 web1\n10.1.0.6 db1",
        "Rechner\tIP\nweb1\t10.1.0.5\ndb1\t10.1.0.6",
        "web1 10.1.0.5/16\ndb1 root@10.1.0.6:22",
        "[all]\n;web0 ansible_host=10.1.0.4\nweb1 ansible_host=10.1.0.5\ndb1 ansible_host=10.1.0.6\n[db]\ndb1",
        "Host web1\n  HostName 10.1.0.5\nHost db1\n  HostName 10.1.0.6",
        "web1: 10.1.0.5\ndb1: 10.1.0.6",
        "all:\n  vars: {key: !vault x}\n  hosts:\n    web1: {ansible_host: 10.1.0.5}\n    db1: {ip: 10.1.0.6}",
        '{"_meta": {"hostvars": {"web1": {"ip": "10.1.0.5"}, "db1": {"ip": "10.1.0.6"}}}, "db": {"hosts": ["db1"]}}',
        '{"name": "web1", "ip": "10.1.0.5"}\n{"name": "db1", "ip": "10.1.0.6"}',
        'name = "shop"\nweb_ips = tolist([\n  "10.1.0.5",\n])\nips = {\n  "db1" = "10.1.0.6"\n}\n',
    ],
)
def test_names_and_addresses_without_a_note(text: str) -> None:
    assert servers(text) == TWO
    assert listed_servers(text).notes == ()


def aws(name: str, number: int) -> object:
    interface = {"Association": {"PublicIp": f"198.51.100.{number}"}, "Groups": [{"GroupName": "default"}]}
    tags = [{"Key": "team", "Value": "ops"}, {"Key": "Name", "Value": name}]
    return {"Instances": [{"PrivateIpAddress": f"10.1.0.{number}", "NetworkInterfaces": [interface], "Tags": tags}]}


def droplet(name: str, number: int) -> object:
    networks = [
        {"ip_address": f"{net}.{number}", "netmask": "255.255.240.0", "gateway": f"{net}.{number + 10}"}
        for net in ("10.1.0", "198.51.100")
    ]
    return {"image": {"name": "Debian"}, "name": name, "networks": {"v4": networks}}


def resource(name: str, number: int) -> object:
    attributes = {"private_ip": f"10.1.0.{number}", "public_ip": f"198.51.100.{number}"}
    return {"mode": "managed", "type": "aws_instance", "name": name[:-1], "instances": [{"attributes": attributes}]}


RECORD = {"mode": "managed", "type": "dns_record", "name": "www", "instances": [{"attributes": {"ip": "192.0.2.1"}}]}


@pytest.mark.parametrize(
    "tree",
    [
        {"Reservations": [aws(*server) for server in NUMBERS]},
        [droplet(*server) for server in NUMBERS],
        {"resources": [*(resource(*server) for server in NUMBERS), RECORD]},
        {name: sorted(addresses) for name, addresses in PAIRS.items()},
    ],
)
def test_a_record_is_one_server(tree: object) -> None:
    assert servers(json.dumps(tree)) == PAIRS


def test_lists_of_private_and_public_addresses_are_paired() -> None:
    outputs = {"public_ips": ["198.51.100.5", "198.51.100.6"], "private_ips": ["10.1.0.5", "10.1.0.6"]}
    listing = listed_servers(json.dumps({name: {"value": value} for name, value in outputs.items()}))
    assert ([set(server.addresses) for server in listing.servers], listing.notes) == ([*PAIRS.values()], ())
    outputs["public_ips"].pop()
    assert "the lists differ in length" in listed_servers(json.dumps(outputs)).notes[0]


LINES = "web1 10.1.0.5\ndb1 10.1.0.6\n"
VIP = 'floating address: for the site, write vip = "10.1.0.99"'


@pytest.mark.parametrize(
    ("text", "note"),
    [
        (f"{LINES}web2 10.1.0.256", "line 3: skipped, as 10.1.0.256 is not a valid address"),
        (f"{LINES}web2 web2.example.com", "line 3: skipped, as it has no IP address"),
        (f"{LINES}127.0.0.1 localhost", "line 3: skipped, as it has no IP address"),
        (f"{LINES}web2 10.1.0.5", "line 3: skipped, as 10.1.0.5 is the address of web1"),
        (f"{LINES}[db:vars]\nbackup_host=10.1.0.2", "line 4: skipped, as 10.1.0.2 is listed under backup_host"),
        (f"{LINES}[all:vars]\nkeepalived_vip=10.1.0.99", VIP),
        (f"{LINES}vip 10.1.0.99", VIP),
        (f"Our machines (gateway 10.1.0.1)\n{LINES}", "line 1: skipped, as 10.1.0.1 is listed under gateway"),
        (f"Machines behind 10.1.0.1\nname ip\n{LINES}", "line 1: skipped, as it is above the table's header"),
        ("web1 10.1.0.5 10.1.0.1\ndb1 10.1.0.6 10.1.0.1", "10.1.0.1: skipped, as 2 servers have this address"),
        ('{"web1": "10.1.0.5", "db1": "10.1.0.6", "lb_floating_ip": {"value": "10.1.0.99"}}', VIP),
        ("web1: 10.1.0.5\ndb1: 10.1.0.6\ndb2: 10.1.0.777", "db2: skipped, as 10.1.0.777 is not a valid address"),
        ("all:\n hosts:\n  web1: {ip: 10.1.0.5}\n  db1: {ip: 10.1.0.6}\n  db2:", "all.hosts.db2: skipped"),
    ],
)
def test_what_is_no_server_is_named(text: str, note: str) -> None:
    assert servers(text) == TWO
    (given,) = listed_servers(text).notes
    assert note in given


def test_servers_with_one_name_stay_apart() -> None:
    assert list(servers("a.east.example.com 10.1.0.5\na.west.example.com 10.1.0.6")) == ["a-east", "a-west"]
    suggestion = suggest(listed_servers("node 10.1.0.5\nnode 10.1.0.6\nnode 10.1.0.7"))
    assert 'node = "10.1.0.5", node1 = "10.1.0.6", node2 = "10.1.0.7"' in suggestion.text
    assert suggestion.notes[0] == "line 2: taken as another server than the node of line 1"


@pytest.mark.parametrize(
    "text",
    [
        "name,role,ip\nserver1,web,10.1.0.5\nserver2,web,10.1.0.6\nserver3,db,10.1.0.7",
        "[all]\nserver1 10.1.0.5\nserver2 10.1.0.6\nserver3 10.1.0.7\n[web]\nserver1\nserver2\n[db]\nserver3",
        "web:\n  hosts:\n    10.1.0.5:\n    10.1.0.6:\ndb:\n  hosts:\n    10.1.0.7:",
    ],
)
def test_roles_come_from_a_column_or_a_group(text: str) -> None:
    assert re.search(r'(?m)^db = \{ \w+ = "10.1.0.7" \}$', suggest(listed_servers(text)).text)


def test_with_too_few_servers_the_error_has_the_notes() -> None:
    with pytest.raises(UserError, match="2 servers") as caught:
        suggest(listed_servers(f"{LINES}db2 10.1.0.300"))
    assert "line 3" in caught.value.detail


def test_a_file_from_windows(tmp_path: Path) -> None:
    (tmp_path / "servers").write_bytes(LINES.replace("\n", "\r\n").encode("utf-16"))
    assert read_server_list(tmp_path / "servers") == listed_servers(LINES)


ALIASES = "a0: &a0 [1]\n" + "".join(f"a{n}: &a{n} [*a{n - 1}, *a{n - 1}]\n" for n in range(1, 40))


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        (ALIASES, "too deep or too large"),
        ("a: " + "[" * 5000, "too deep or too large"),
        # From Python 3.14 on, the size of the stack limits the depth.
        ("[" * 2_000_000, "too deep or too large"),
        ('{"web1": "10.1.0.5",\n', "stdin:2:1: not JSON"),
        ("name: a\nip: 10.1.0.5\nname: b\nip: 10.1.0.6", "stdin:3: name is defined twice"),
        ("all:\n  hosts:\n\tweb1: {ip: 10.1.0.5}", "stdin:3:1: not YAML"),
    ],
    ids=["aliases", "deep YAML", "deep JSON", "truncated", "twice", "tab"],
)
def test_what_cannot_be_read_is_refused(text: str, problem: str) -> None:
    with pytest.raises(UserError, match=problem):
        listed_servers(text)


@pytest.mark.parametrize(
    "text",
    [
        "[web]\n10.1.0.[5:9:2] ansible_user=debian",
        "web:\n  hosts:\n    10.1.0.[5:9:2]:",
        '{"web": {"hosts": ["10.1.0.[5:9:2]"]}}',
    ],
)
def test_a_range_of_addresses(text):
    listing = listed_servers(text)
    assert [server.addresses for server in listing.servers] == [("10.1.0.5",), ("10.1.0.7",), ("10.1.0.9",)]
    assert ({server.group for server in listing.servers}, listing.notes) == ({"web"}, ())


def test_a_range_of_names_puts_its_hosts_into_a_group():
    hosts = "n09 ansible_host=10.1.0.5\nn10 ansible_host=10.1.0.6\nn-a ansible_host=10.1.0.7\n"
    listing = listed_servers(f"{hosts}[db]\nn[09:10]\n[web]\nn-[a:a]")
    assert {server.name: server.group for server in listing.servers} == {"n09": "db", "n10": "db", "n-a": "web"}
    assert listing.notes == ()


@pytest.mark.parametrize("pattern", ["web[1:3].example.com", "10.1.0.[9:5]", "10.[0:255].[0:255].1"])
def test_a_range_without_usable_addresses_is_named(pattern):
    listing = listed_servers(f"[web]\n{pattern}")
    assert not listing.servers
    assert listing.notes[0].startswith("line 2: skipped")


@pytest.mark.parametrize("port", ["22", "2222"])
@pytest.mark.parametrize(
    "text",
    [
        "[web]\nweb1:PORT ansible_host=10.1.0.5",
        "[web]\nweb1 ansible_host=10.1.0.5 ansible_port=PORT",
        "[web]\nweb1 ansible_host=10.1.0.5\n[all:vars]\nansible_ssh_port = PORT",
        "web1 root@10.1.0.5:PORT",
        "all:\n  hosts:\n    web1:PORT: {ansible_host: 10.1.0.5}",
        "all:\n  hosts:\n    web1: {ansible_host: 10.1.0.5, ansible_port: PORT}",
        "all:\n  vars: {ansible_port: PORT}\n  hosts:\n    web1: {ansible_host: 10.1.0.5}",
    ],
)
def test_a_port_is_no_part_of_the_name_and_another_than_22_is_named(text, port):
    text = text.replace("PORT", port)
    assert servers(text) == {"web1": {"10.1.0.5"}}
    assert ["SSH port 2222" in note for note in listed_servers(text).notes] == [True] * (port != "22")


@pytest.mark.parametrize(
    ("stated", "name"),
    [("Zürich-1", "zurich-1"), ("Zu\u0308rich", "zurich"), ("Straße", "strasse"), ("Łódź", "lodz"), ("東京", "server")],
)
def test_an_accented_name_keeps_its_letters(stated, name):
    suggestion = suggest(listed_servers(f"{stated} 10.1.0.5"))
    assert f'{{ {name} = "10.1.0.5" }}' in suggestion.text
    assert suggestion.notes[0].endswith(f"is called {name} in the spec")
