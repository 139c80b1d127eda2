"""The routes of servers that get out through the balancers, in a network namespace of their own."""

from __future__ import annotations

import subprocess
import sys

import pytest

pytestmark = pytest.mark.slow

NAMESPACE = ("unshare", "--map-root-user", "--net")
CARDS = """set -e
export PATH="$PATH:/usr/sbin:/sbin"
ip link add eth0 type bridge
ip link add colonnade0 type bridge
ip addr add 10.0.0.21/32 dev eth0
ip addr add 198.18.0.21/16 dev colonnade0
ip link set eth0 up
ip link set colonnade0 up
"""
DEFAULT = "ip route add default via 10.0.0.1 dev eth0 onlink\n"
USE = "from colonnade.onhost.programs.nftables.nat_route import use; use('198.18.0.2', 'colonnade0', %r)"
NETWORKS = ["10.0.0.0/16"]


def has_namespaces() -> bool:
    try:
        made = subprocess.run([*NAMESPACE, "sh", "-c", CARDS], capture_output=True)
    except FileNotFoundError:
        return False
    return made.returncode == 0


def ways(routes: str, *addresses: str) -> list[str]:
    """Of packets to each address: gateway and interface, once a balancer is used."""
    script = f'{CARDS}{routes}"$0" -c "$1"; shift; for address; do ip route get "$address"; done'
    command = [*NAMESPACE, "sh", "-c", script, sys.executable, USE % NETWORKS, *addresses]
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    return [" ".join(line.split()[2:5:2]) for line in done.stdout.splitlines() if " dev " in line]


@pytest.mark.skipif(not has_namespaces(), reason="no network namespaces here")
def test_the_providers_own_services_are_not_asked_through_a_balancer() -> None:
    to_provider, to_balancer = "10.0.0.1 eth0", "198.18.0.2 colonnade0"
    addresses = ("169.254.169.254", "168.63.129.16", "192.0.2.1", "8.8.8.8")
    assert ways(DEFAULT, *addresses) == [to_provider, to_provider, to_balancer, to_balancer]
    # The server may have a route of its own to them, or no other way out at all.
    assert ways(f"{DEFAULT}ip route add 169.254.0.0/16 via 10.0.0.9 dev eth0 onlink\n", addresses[0]) == [
        "10.0.0.9 eth0"
    ]
    assert ways("", "8.8.8.8") == [to_balancer]


@pytest.mark.skipif(not has_namespaces(), reason="no network namespaces here")
def test_subnets_of_other_zones_are_reached_by_the_providers_router() -> None:
    """As at AWS: a route to the server's own subnet, and the default route to all others."""
    subnet = f"ip route add 10.0.0.0/24 dev eth0\n{DEFAULT}"
    assert ways(subnet, "10.0.1.42", "10.0.0.22", "8.8.8.8") == [
        "10.0.0.1 eth0",
        "eth0 10.0.0.21",
        "198.18.0.2 colonnade0",
    ]


BALANCER = """set -e
export PATH="$PATH:/usr/sbin:/sbin"
unshare --net sleep 30 >/dev/null 2>&1 &
trap "kill $!" EXIT
while [ "$(readlink /proc/$!/ns/net)" = "$(readlink /proc/self/ns/net)" ]; do sleep 0.01; done
ip link add colonnade0 up type veth peer tunnel netns $!
ip addr add 198.18.0.21/16 dev colonnade0
nsenter --net --target $! sh -c 'ip addr add 198.18.0.3/16 dev tunnel && ip link set tunnel up'
until ip link show colonnade0 | grep -q 'state UP'; do sleep 0.01; done
"""


@pytest.mark.skipif(not has_namespaces(), reason="no network namespaces here")
def test_a_balancer_answers_at_once_although_a_reboot_has_changed_its_hardware_address() -> None:
    before_reboot = "ip neigh add 198.18.0.3 lladdr 02:00:00:00:00:01 dev colonnade0 nud stale"
    ask = "from colonnade.onhost.programs.nftables.nat_route import first_answering as first\n"
    ask += "print(first(['198.18.0.2', '198.18.0.3'], 'colonnade0'))"
    command = [*NAMESPACE, "sh", "-c", f'{BALANCER}{before_reboot}; "$0" -c "$1"', sys.executable, ask]
    assert subprocess.run(command, capture_output=True, text=True, check=True).stdout == "198.18.0.3\n"
