"""What a server must have before the first apply. Leaves nothing behind."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TypedDict

from colonnade.onhost.lib.commands import output, run
from colonnade.onhost.lib.database_volume import HOME, current_mounts, missing_mount
from colonnade.onhost.lib.files import free_bytes, text_or_empty
from colonnade.onhost.steps.read import listening, release, temporary_lists

DATA = "/var/lib"
VPN_PROGRAMS = re.compile("openvpn|tailscale|wireguard|zerotier|nebula|netbird|tinc")


class Inspection(TypedDict):
    system: str
    boot: str
    free: int
    networks: dict[str, list[str]]
    ports: dict[str, tuple[str, int]]
    services: list[str]
    packages: str
    """What apt says against installing the packages."""
    tunnels: dict[str, str]
    client_interface: str
    vpn_ports: list[int]
    database_mounts: list[str]
    missing_mount: str


def inspect_server(packages: Sequence[str], client: str = "") -> Inspection:
    """Returns the facts of `ServerFacts` in apply/preflight/facts.py. `client` is the operator's address."""
    return {
        "system": release("PRETTY_NAME"),
        "boot": boot(),
        "free": free_bytes(DATA),
        "networks": networks(),
        "ports": listening(),
        "services": active_services(),
        "packages": package_error(packages),
        "tunnels": tunnels(),
        "client_interface": interface_to(client) if client else "",
        "vpn_ports": vpn_ports(),
        "database_mounts": sorted(mount for mount in current_mounts() if mount.startswith(f"{HOME}/")),
        "missing_mount": missing_mount(),
    }


def tunnels() -> dict[str, str]:
    """Returns the kind of each network interface that is a tunnel."""
    links = run(["ip", "-o", "-details", "link"]).stdout
    return dict(re.findall(r"(?m)^\d+: ([^:@]+).*?\\ +(wireguard|vxlan|tun) ", links))


def interface_to(address: str) -> str:
    """Returns the network interface through which the address is reached, or ""."""
    route = re.search(r" dev (\S+)", run(["ip", "route", "get", address]).stdout)
    return route[1] if route else ""


def vpn_ports() -> list[int]:
    """Returns the UDP ports of VPN programs, and those of the kernel's tunnels, which have no process."""
    ports = set()
    for line in run(["ss", "-Hlunp"]).stdout.splitlines():
        if line.startswith("UNCONN") and ("pid=" not in line or VPN_PROGRAMS.search(line)):
            ports.add(int(line.split()[3].rpartition(":")[2]))
    return sorted(ports)


def boot() -> str:
    """Returns a text that differs for each machine and each boot. Containers of one computer share the boot ID."""
    with open("/proc/sys/kernel/random/boot_id") as file, open("/etc/machine-id") as machine:
        return file.read().strip() + machine.read().strip()


def networks() -> dict[str, list[str]]:
    """Returns the addresses of each network interface, with the length of their prefix."""
    listing = output("ip", "-o", "addr", check=False).splitlines()
    addresses: dict[str, list[str]] = {}
    for _, interface, _, address, *_ in map(str.split, listing):
        if interface != "lo":
            addresses.setdefault(interface, []).append(address)
    return addresses


def active_services() -> list[str]:
    """Returns the active services and sockets. ufw counts only if it is enabled."""
    done = run(["systemctl", "list-units", "--type=service,socket", "--state=active", "--plain", "--no-legend"])
    units = [line.split()[0] for line in done.stdout.splitlines() if line.strip()]
    # Its unit stays active after `ufw disable`.
    is_ufw_off = "ENABLED=no" in text_or_empty("/etc/ufw/ufw.conf").splitlines()
    return [unit for unit in units if not (unit == "ufw.service" and is_ufw_off)]


def package_error(names: Sequence[str]) -> str:
    """Returns why apt cannot install the packages, or nothing. The lists that it fetches are deleted afterwards."""
    if not names:
        return ""
    with temporary_lists() as places:
        apt = ["apt-get", "-q", "-o", "Acquire::http::Timeout=10", "-o", "Acquire::Retries=0", *places]
        update = run([*apt, "update"])
        install = run([*apt, "--simulate", "--no-install-recommends", "install", *names])
    problems = [*update.stdout.splitlines(), *install.stdout.splitlines()] if install.returncode else []
    return "\n".join(line for line in problems if line.startswith(("E:", "W:")))
