"""Names and addresses as people have them become `[servers]`."""

from __future__ import annotations

import pytest

from colonnade.errors import UserError
from colonnade.spec.server_list import listed_servers
from colonnade.spec.suggested_roles import Suggestion, _named, suggest

# `hcloud server list`
HETZNER = """\
ID        NAME    STATUS    IPV4          IPV6               PRIVATE NET       DATACENTER   AGE
4711001   lb-1    running   203.0.113.2   2001:db8:1::/64    10.0.0.2 (site)   fsn1-dc14    3d
4711002   app-1   running   203.0.113.3   2001:db8:2::/64    10.0.0.3 (site)   fsn1-dc14    3d
4711003   db-1    running   -             -                  10.0.0.4 (site)   fsn1-dc14    3d
"""
TERRAFORM_LISTS = """{
  "web_ips": {"sensitive": false, "type": ["list", "string"], "value": ["10.0.0.1", "10.0.0.2"]},
  "db_private_ips": {"sensitive": false, "value": ["10.0.0.3"]},
  "db_public_ips": {"sensitive": false, "value": ["203.0.113.3"]}
}"""
TERRAFORM_OBJECTS = """{"servers": {"value": [
  {"name": "alpha", "ipv4_address": "203.0.113.1", "id": 7},
  {"name": "beta", "ipv4_address": "203.0.113.2", "network": [{"ip": "10.0.0.2", "mac": "86:00:00:00:00:01"}]}
]}}"""
INVENTORY = """\
[db]
alpha ansible_host=10.0.0.1 ansible_user=debian   # the old one
beta.example.com ansible_host=10.0.0.2

[web]
10.0.0.3
[all:vars]
ansible_python_interpreter=/usr/bin/python3
"""
YAML = """
all:
  children:
    db:
      hosts:
        alpha: {ansible_host: 10.0.0.1}
"""


@pytest.mark.parametrize(
    ("text", "servers"),
    [
        ("web1 10.0.0.1\n\n# old\n10.0.0.2\tWEB2.example.com\n", {"web1": ["10.0.0.1"], "web2": ["10.0.0.2"]}),
        (
            HETZNER,
            {"lb-1": ["203.0.113.2", "10.0.0.2"], "app-1": ["203.0.113.3", "10.0.0.3"], "db-1": ["10.0.0.4"]},
        ),
        (TERRAFORM_LISTS, {"web1": ["10.0.0.1"], "web2": ["10.0.0.2"], "db1": ["10.0.0.3", "203.0.113.3"]}),
        (TERRAFORM_OBJECTS, {"alpha": ["203.0.113.1"], "beta": ["203.0.113.2", "10.0.0.2"]}),
        ('{"lb1": {"value": "10.0.0.1"}}', {"lb1": ["10.0.0.1"]}),
        (INVENTORY, {"alpha": ["10.0.0.1"], "beta": ["10.0.0.2"], "": ["10.0.0.3"]}),
        (YAML, {"alpha": ["10.0.0.1"]}),
        ("nothing here", {}),
    ],
)
def test_every_server_with_an_address_is_found(text: str, servers: dict[str, list[str]]) -> None:
    assert {server.name: list(server.addresses) for server in listed_servers(text).servers} == servers


def suggested(text: str) -> Suggestion:
    return suggest(listed_servers(text))


def test_roles_follow_names_and_groups() -> None:
    suggestion = suggested(f"{INVENTORY}[app]\nworkers1 10.0.0.5\n[misc]\nbastion 10.0.0.9\n")
    assert suggestion.text.splitlines() == [
        "[servers]",
        'web = { web1 = "10.0.0.3" }',
        'app = { workers1 = "10.0.0.5" }',
        'db = { alpha = "10.0.0.1", beta = "10.0.0.2" }',
        'lb = ["web1"]',
    ]
    assert suggestion.notes == (
        "left out, as its name suggests no role: bastion",
        "no name suggests lb: the web servers have this role too",
    )


def test_the_private_address_is_for_the_site_and_the_public_one_for_ssh() -> None:
    lines = suggested(HETZNER).text.splitlines()
    assert lines[1] == 'lb = { lb-1 = { address = "10.0.0.2", public = "203.0.113.2" } }'
    assert lines[3] == 'db = { db-1 = "10.0.0.4" }'


@pytest.mark.parametrize(
    ("count", "roles"),
    [
        (3, {"all": 3}),
        (5, {"all": 5}),
        (7, {"lb": 4, "web": 4, "app": 4, "db": 3}),
        (10, {"lb": 2, "web": 2, "app": 3, "db": 3}),
    ],
)
def test_names_without_a_meaning_get_roles_by_number(count: int, roles: dict[str, int]) -> None:
    text = suggested("\n".join(f"n{number} 10.0.0.{number}" for number in range(count))).text
    by_role = dict(line.split(" = ", 1) for line in text.splitlines()[1:])
    assert {role: value.count("n") for role, value in by_role.items()} == roles


@pytest.mark.parametrize(("count", "voters"), [(1, 0), (2, 0), (3, 3), (4, 3), (5, 5)])
def test_an_odd_number_votes(count: int, voters: int) -> None:
    """The check refuses any other."""
    caches = "".join(f"redis{number} 10.0.1.{number}\n" for number in range(1, count + 1))
    suggestion = suggested(f"lb1 10.0.0.1\nweb1 10.0.0.2\napp1 10.0.0.3\ndb1 10.0.0.4\n{caches}")
    assert suggestion.text.count("redis") == voters
    assert len([note for note in suggestion.notes if "odd number" in note]) == count - voters


def test_names_that_a_spec_cannot_have_are_changed() -> None:
    text = suggested("db 10.0.0.1\n10.0.0.2\n10.0.0.3\nweb_1 10.0.0.4").text
    assert 'web-1 = "10.0.0.4"' in text
    assert 'db1 = "10.0.0.1"' in text


def test_two_servers_are_no_site() -> None:
    with pytest.raises(UserError, match="2 servers with an address were found, and a site has one, or three or more"):
        suggested("a 10.0.0.1\nb 10.0.0.2\n")


@pytest.mark.parametrize("name", ["d\u00f6-g\u00f6r\u00e4", "do\u0308-go\u0308ra\u0308"])
def test_a_name_loses_its_accents_and_no_letter(name):
    assert list(_named(listed_servers(f"{name} 10.0.0.1").servers)) == ["do-gora"]
