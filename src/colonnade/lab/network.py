"""The lab's network: one bridge carrying the operator's address, and each machine's link on it."""

from __future__ import annotations

import hashlib
import json
import socket
import time
from ipaddress import IPv4Interface, IPv6Interface, ip_interface
from pathlib import Path
from typing import Any

from colonnade.errors import UserError
from colonnade.lab import host
from colonnade.lab.spec import LabSpec, Machine

PREFIXES = {4: 24, 6: 64}
"""How wide the lab's networks are, by version."""
Interface = IPv4Interface | IPv6Interface
IFF_UP = 0x1
FIREWALLS = ("iptables", "ip6tables")


def ensure_bridge(spec: LabSpec, log: host.Log) -> None:
    """Brings the bridge up with the operator's address. Raises UserError if another interface has that network."""
    _refuse_taken(spec)
    if not exists(spec.bridge):
        # Its own link address: a bridge without one borrows a machine's, and changes it when that machine leaves.
        address = link_address(spec.bridge)
        host.run("ip", "link", "add", spec.bridge, "address", address, "type", "bridge", "forward_delay", "0")
    _set_address(spec)
    host.run("ip", "link", "set", spec.bridge, "up")
    _allow_forwarding(spec.bridge, log)


def remove_bridge(bridge: str) -> None:
    """Deletes the bridge and its rule in this computer's firewall. An empty name means that there is none."""
    if bridge:
        _remove_forwarding(bridge)
        remove(bridge)


def remove(link: str) -> None:
    """Deletes a link or bridge if it is there."""
    if exists(link):
        host.attempt("ip", "link", "delete", link)


def exists(link: str) -> bool:
    """Returns whether this computer has a network interface of that name."""
    try:
        return bool(socket.if_nametoindex(link))
    except OSError:
        return False


def is_up(link: str) -> bool:
    """Returns whether the link is switched on; a link that is gone is not."""
    try:
        return bool(int(Path(f"/sys/class/net/{link}/flags").read_text(), 16) & IFF_UP)
    except OSError:
        return False


def connect(machine: Machine, bridge: str) -> None:
    """Plugs the machine's cable into the bridge."""
    host.run("ip", "link", "set", machine.link, "master", bridge, "up")


def disconnect(machine: Machine) -> None:
    """Pulls the machine's cable, if it has one; nothing else happens to the machine."""
    try:
        host.run("ip", "link", "set", machine.link, "down")
    except UserError:
        # Asked afterwards: the kernel removes the link of a machine that has ended at any moment.
        if exists(machine.link):
            raise


def silence(machine: Machine) -> None:
    """Drops all the machine's packets until `connect`. The machine does not notice: its link keeps its carrier."""
    host.run("ip", "link", "set", machine.link, "nomaster")


def forget_address(machine: Machine) -> None:
    """Returns when the link is gone. The kernel removes it some time after the machine; a new one would collide."""
    deadline = time.monotonic() + 5
    pause = 0.005
    while exists(machine.link):
        if time.monotonic() > deadline:
            return remove(machine.link)
        time.sleep(pause)
        pause = min(2 * pause, 0.1)
    return None


def forget_neighbour(machine: Machine, bridge: str) -> None:
    """Flushes the machine's addresses from the neighbour cache, which remembers their former holder for a minute."""
    for address in (machine.address, *machine.public):
        host.attempt("ip", "neighbour", "flush", "dev", bridge, "to", address)


def _refuse_taken(spec: LabSpec) -> None:
    """Raises if another interface of this computer uses the lab's network."""
    for interface in json.loads(host.run("ip", "-json", "address", "show")):
        for network in (address.network for address in _own_addresses(spec)):
            taken = [address for address in _addresses(interface) if address.network.overlaps(network)]
            if taken and interface["ifname"] != spec.bridge:
                problem = f"the lab's network {network} is in use by {interface['ifname']} ({taken[0]})"
                hint = "take that interface down; or set another name in colonnade.lab.toml: the network depends on it"
                raise UserError(spec.bridge, problem, hint)


def _own_addresses(spec: LabSpec) -> list[Interface]:
    return [with_prefix(gateway) for gateway in spec.gateways]


def with_prefix(address: str) -> Interface:
    """Returns an address of the lab with the prefix length of its network."""
    return ip_interface(f"{address}/{PREFIXES[ip_interface(address).version]}")


def _addresses(interface: dict[str, Any]) -> list[Interface]:
    """Returns an interface's addresses, without the link-local ones that each IPv6 interface gives itself."""
    infos = [info for info in interface.get("addr_info", ()) if info.get("scope") != "link"]
    return [ip_interface(f"{info['local']}/{info['prefixlen']}") for info in infos if "local" in info]


def _set_address(spec: LabSpec) -> None:
    """Gives the bridge the operator's addresses and no others, because the lab's network may have changed."""
    (bridge,) = json.loads(host.run("ip", "-json", "address", "show", "dev", spec.bridge))
    present = _addresses(bridge)
    if present != _own_addresses(spec):
        host.run("ip", "address", "flush", "dev", spec.bridge, "scope", "global")
        for interface in _own_addresses(spec):
            host.run("ip", "address", "add", str(interface), "dev", spec.bridge)


def link_address(name: str) -> str:
    """Derives a stable, locally administered (02) MAC address from a name."""
    return "02:" + hashlib.sha256(name.encode()).digest()[:5].hex(":")


def _allow_forwarding(bridge: str, log: host.Log) -> None:
    """Adds a rule that accepts the packets that stay on the bridge, if the policy would drop them.

    With the module br_netfilter, such packets count as forwarded. A rule in a table of our own would not help: a packet
    must pass all tables.
    """
    for tool in FIREWALLS:
        drops = "-P FORWARD DROP" in host.attempt(tool, "--wait", "--list-rules", "FORWARD").stdout
        if drops and not _has_rule(tool, bridge):
            host.run(tool, "--wait", "--insert", *_rule(bridge))
            log(f"{bridge}: {tool} drops forwarded packets, as with Docker; added a rule for the lab's own packets")


def _remove_forwarding(bridge: str) -> None:
    for tool in FIREWALLS:
        while _has_rule(tool, bridge):
            host.run(tool, "--wait", "--delete", *_rule(bridge))


def _has_rule(tool: str, bridge: str) -> bool:
    return host.attempt(tool, "--wait", "--check", *_rule(bridge)).returncode == 0


def _rule(bridge: str) -> list[str]:
    """Returns the iptables rule that accepts packets that stay on the bridge."""
    return ["FORWARD", "-i", bridge, "-o", bridge, "-j", "ACCEPT"]
