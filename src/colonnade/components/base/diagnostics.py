"""What `doctor` asks every server: failed units, packages, updates that are installed but do not run yet, clock."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial

from colonnade.components.base.operators import operator_diagnostics
from colonnade.model.diagnostic import DAY, Answer, Diagnostic, Problem
from colonnade.model.layout import Layout
from colonnade.model.scripts import shell_script
from colonnade.model.site import Server

UNITS = "systemctl list-units --state=failed --plain --no-legend"
PACKAGES = "dpkg-query -W -f '${db:Status-Abbrev} ${Package}\\n'"
REBOOT = shell_script("components/base", "needs-reboot")
OLD_PROGRAMS = shell_script("components/base", "old-programs")
# A restart would end sessions or the network, or cut others off from the bus. All of systemd runs OpenSSL's library,
# whose updates are no reason to reboot: these wait for the next one.
UNTIL_REBOOT = (
    "dbus",
    "dhcpcd",
    "hc-net-ifup@",
    "ifup@",
    "getty@",
    "console-getty",
    "serial-getty@",
    "NetworkManager",
    "networking",
    "systemd-logind",
    "systemd-networkd",
    "user@",
    "wpa_supplicant",
)
# In a container chrony does not run: the clock is that of its host.
CLOCK = "! systemctl --quiet is-active chrony.service || chronyc -c tracking"
# etcd complains of clocks that are further apart than 1 s.
SECONDS = 0.5
MIRRORS = shell_script("components/base", "unreachable-mirrors")


def read_units(server: str, answer: Answer) -> Iterable[Problem]:
    for unit in (line.split()[0] for line in answer.text.splitlines() if " failed failed " in line):
        yield Problem(f"{unit} has failed", f"colonnade logs --on {server} -u {unit}", 0)


def read_packages(answer: Answer) -> Iterable[Problem]:
    """Reports held and half-installed packages.

    dpkg's three letters say what is wanted, what is installed, and whether it must be installed again.
    """
    packages = [(line[:3], line[3:].strip()) for line in answer.text.splitlines()]
    if held := [name for status, name in packages if status[0] == "h"]:
        yield Problem(f"held, so without security fixes: {', '.join(held)}", f"apt-mark unhold {' '.join(held)}")
    if broken := [name for status, name in packages if status[1] not in "inc" or status[2] != " "]:
        yield Problem(f"half installed: {', '.join(broken)}", "dpkg --configure -a && apt-get install -f", 0)


def read_reboot(answer: Answer) -> Iterable[Problem]:
    if names := answer.text.split("\n")[:-1]:
        yield Problem(f"a reboot is required, for {', '.join(names)}", "colonnade patch")


def read_old_programs(answer: Answer) -> Iterable[Problem]:
    if units := [unit for unit in answer.text.split() if not unit.startswith(UNTIL_REBOOT)]:
        yield Problem(f"run programs or libraries that an update has replaced: {', '.join(units)}", "colonnade patch")


def read_clock(answer: Answer) -> Iterable[Problem]:
    """Reports a wrong clock and silent time servers.

    chrony's 4th field is the last time that a time server answered, and its 5th is the clock's error.
    """
    if not answer.text:
        return
    fields = answer.text.strip().split(",")
    last, error, state = float(fields[3]), abs(float(fields[4])), fields[13]
    hint = "let UDP port 123 out, or name your own time servers: ntp under [base]"
    if state == "Not synchronised":
        yield Problem("no time server answers: certificates and leases depend on the clock", hint, 0)
    elif answer.now - last > DAY:
        yield Problem(f"no time server has answered for {(answer.now - last) / DAY:.0f} days", hint)
    if error > SECONDS:
        yield Problem(f"its clock is {error:.1f} s wrong", hint, 0)


def diagnostics(layout: Layout, server: Server) -> Iterable[Diagnostic]:
    """Yields the checks of units, packages, pending reboots, clock, mirrors and SSH keys."""
    yield Diagnostic("base", "units", partial(read_units, server.name), UNITS)
    yield Diagnostic("base", "packages", read_packages, PACKAGES)
    yield Diagnostic("base", "reboot", read_reboot, REBOOT)
    yield Diagnostic("base", "old programs", read_old_programs, OLD_PROGRAMS)
    yield Diagnostic("base", "clock", read_clock, CLOCK)
    yield Diagnostic("base", "mirrors", read_mirrors, MIRRORS)
    yield from operator_diagnostics(layout.site)


def read_mirrors(answer: Answer) -> Iterable[Problem]:
    """Reports the package mirrors that the server cannot reach. The command prints only those."""
    hosts = sorted({uri.split("/dists/")[0].rpartition("@")[2] for uri in answer.text.split() if ":/" in uri})
    if hosts:
        yield Problem(f"no security fixes: it cannot reach {', '.join(hosts)}", "make `apt-get update` work there")
