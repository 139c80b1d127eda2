"""nat-route [once]: reaches the internet through a load balancer, and through another one when that does not answer.

`once` ends when the first one answers.
"""

import json
import socket
import sys
import time
from pathlib import Path
from typing import TypedDict

from colonnade.onhost.lib.commands import output
from colonnade.onhost.lib.own_files import beside_launcher, read_settings

# The default route of the server itself stays: these two are more specific.
HALVES = ("0.0.0.0/1", "128.0.0.0/1")
# Columns of /proc/net/route, and the mask of a half as that file has it.
INTERFACE, DESTINATION, MASK = 0, 1, 7
HALF_MASK = socket.htonl(0x80000000)
# Name servers, time servers, DHCP and metadata of providers answer the server itself, not a balancer in its place.
PROVIDER = ("169.254.0.0/16", "168.63.129.16/32")
# Any other route to them comes first.
LAST = "4294967295"
ALL = "00:00:00:00:00:00"
# ICMP: type 8, checksum, no id.
ECHO = bytes.fromhex("0800f7ff00000000")


class Settings(TypedDict):
    link: str
    address: str
    inside: str
    balancers: dict[str, str]
    """The address in the tunnel, by private address."""
    networks: list[str]


def main() -> None:
    settings: Settings = read_settings(beside_launcher("balancers.json"))
    link, balancers = settings["link"], settings["balancers"]
    join(link, settings["address"], settings["inside"], list(balancers))
    used = ""
    while not (used and "once" in sys.argv):
        if used and not is_routed(link, Path("/proc/self/net/route").read_text()):
            # An update of systemd restarts systemd-networkd, which may remove what it has not made. systemd starts this
            # program again, and that makes everything anew.
            sys.exit(f"the routes through {link} are gone")
        if not used or not answers(used):
            used = first_answering(list(balancers.values()), link)
            if used:
                use(used, link, settings["networks"])
        time.sleep(1)


def join(link: str, address: str, inside: str, balancers: list[str]) -> None:
    """Makes a tunnel to every balancer. Packets without a known receiver, such as ARP's, go to all balancers."""
    if not Path(f"/sys/class/net/{link}").exists():
        tunnel = ("type", "vxlan", "id", "1", "dstport", "4789", "local", address, "dev", card_of(address))
        output("ip", "link", "add", link, *tunnel)
    output("ip", "address", "replace", f"{inside}/16", "dev", link)
    output("ip", "link", "set", link, "up")
    entries = json.loads(output("bridge", "-j", "fdb", "show", "dev", link))
    present = {entry["dst"] for entry in entries if entry["mac"] == ALL}
    for balancer in present.difference(balancers):
        output("bridge", "fdb", "del", ALL, "dev", link, "dst", balancer)
    for balancer in set(balancers).difference(present):
        output("bridge", "fdb", "append", ALL, "dev", link, "dst", balancer)


def use(gateway: str, link: str, networks: list[str]) -> None:
    """Routes through the gateway all but the site's `networks`: at AWS only the default route leads to other zones."""
    for default in json.loads(output("ip", "-j", "route", "show", "default"))[:1]:
        way = ("via", default["gateway"], "onlink") if "gateway" in default else ()
        for network in (*PROVIDER, *networks):
            output("ip", "route", "replace", network, *way, "dev", default["dev"], "metric", LAST)
    for half in HALVES:
        output("ip", "route", "replace", half, "via", gateway, "dev", link)


def card_of(address: str) -> str:
    """Returns the name of the network interface that has the address."""
    return str(json.loads(output("ip", "-j", "address", "show", "to", address))[0]["ifname"])


def is_routed(link: str, table: str) -> bool:
    """Returns whether the kernel's table has the routes of both halves through the link."""
    routes = (line.split() for line in table.splitlines())
    through_link = (route for route in routes if route[INTERFACE] == link)
    destinations = {route[DESTINATION] for route in through_link if int(route[MASK], 16) == HALF_MASK}
    return len(destinations) == len(HALVES)


def first_answering(gateways: list[str], link: str) -> str:
    """Returns the first gateway that answers, or nothing."""
    # After a reboot a balancer can have another hardware address, and the kernel would try the old one for 8 s.
    output("ip", "neighbour", "flush", "dev", link)
    return next(filter(answers, gateways), "")


def answers(gateway: str) -> bool:
    """Returns whether the gateway answers a ping within a second."""
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as probe:
        probe.settimeout(1)
        try:
            probe.connect((gateway, 0))
            probe.send(ECHO)
            return bool(probe.recv(64))
        except OSError:
            return False
