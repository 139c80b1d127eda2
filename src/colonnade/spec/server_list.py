"""Names and addresses of servers as people have them: lines, a provider's table, Terraform's output, an inventory."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from ipaddress import ip_address
from typing import Any

import yaml

WORDS = re.compile(r"[^\s,;|=\"'()\[\]{}]+")
GROUP = re.compile(r"\[([\w-]+)\]")
"""Of an Ansible inventory: the lines below are its hosts."""
NAME_KEYS = ("name", "hostname", "server_name")
GENERAL = re.compile(
    r"address(es)?|all|ansible|children|external|hosts?|instances?|internal|ips?|ipv[46]|list|nodes?|output|private|public|"
    r"servers?|ssh|values?|vms?"
)
"""Words in keys that name no server."""


@dataclass(frozen=True, slots=True)
class ListedServer:
    name: str
    """Empty when the text has none."""
    addresses: tuple[str, ...]
    group: str = ""
    """What it is listed under."""


def listed_servers(text: str) -> tuple[ListedServer, ...]:
    """Every server with an address; what is said of one name in several places is put together."""
    tree = _tree(text)
    servers = _in_lines(text) if tree is None else _in_tree(tree, ())
    merged: dict[object, ListedServer] = {}
    for server in servers:
        # Two servers without a name are two servers.
        key = server.name or server.addresses
        before = merged.get(key, ListedServer(server.name, ()))
        addresses = tuple(dict.fromkeys((*before.addresses, *server.addresses)))
        merged[key] = ListedServer(server.name, addresses, before.group or server.group)
    return tuple(merged.values())


def _tree(text: str) -> Any:
    """JSON or YAML; None for anything else."""
    try:
        tree = json.loads(text) if text.lstrip().startswith(("{", "[{", '["')) else yaml.safe_load(text)
    except (ValueError, yaml.YAMLError):
        return None
    return tree if isinstance(tree, dict | list) else None


def _in_lines(text: str) -> Iterator[ListedServer]:
    group = ""
    for line in text.splitlines():
        if header := GROUP.match(line.strip()):
            group = header[1]
            continue
        words = WORDS.findall(line.partition("#")[0])
        if addresses := tuple(filter(is_address, words)):
            # A table may begin with a number of the provider's.
            name = next((word for word in words if word[0].isalpha() and not is_address(word)), "")
            yield ListedServer("" if name.startswith("ansible_") else _label(name), addresses, group)


def _in_tree(node: Any, path: tuple[str, ...], name: str = "") -> Iterator[ListedServer]:
    """Addresses named by the keys above them, or by a `name` beside them."""
    if isinstance(node, str) and is_address(node):
        *above, last = _names(path) or [""]
        yield ListedServer(_label(name) or last, (node,), " ".join(above) or last)
    elif isinstance(node, dict):
        node_name = name or next((node[key] for key in NAME_KEYS if isinstance(node.get(key), str)), "")
        for key, value in node.items():
            yield from _in_tree(value, (*path, str(key)), node_name)
    elif isinstance(node, list):
        for number, value in enumerate(node, 1):
            yield from _in_tree(value, _numbered(path, number), name)


def _numbered(path: tuple[str, ...], number: int) -> tuple[str, ...]:
    """`web_ips`, 2 → `web2`."""
    names = _names(path)
    return (*path, f"{names[-1]}{number}") if names else path


def _names(path: Iterable[str]) -> list[str]:
    return [name for name in map(_name, path) if name]


def _name(key: str) -> str:
    """Without the words that name no server: `web_ips` → `web`, `server-1` → `server-1`, `hosts` → nothing."""
    words = re.split(r"[_\W]+", _label(key))
    specific = [word for word in words if not GENERAL.fullmatch(word)]
    return "-".join(specific if specific and specific[0][:1].isalpha() else words if specific else ())


def _label(name: str) -> str:
    """`Web1.example.com` → `web1`."""
    return name.lower().partition(".")[0]


def is_address(word: str) -> bool:
    try:
        return bool(ip_address(word))
    except ValueError:
        return False
