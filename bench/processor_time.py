"""Processor time that processes of this computer have had."""

from __future__ import annotations

import os
from collections import Counter
from pathlib import Path
from typing import NamedTuple

from colonnade.errors import UserError
from colonnade.lab import cgroups
from colonnade.lab.spec import Machine


class Ticks(NamedTuple):
    """Of all processors of this computer, since it started."""

    idle: int
    total: int

    def busy_since(self, before: Ticks) -> float:
        """Percent."""
        return 100 - 100 * (self.idle - before.idle) / (self.total - before.total)


def computer_ticks() -> Ticks:
    user, nice, system, idle, iowait, irq, softirq, steal = map(int, Path("/proc/stat").read_text().split()[1:9])
    return Ticks(idle + iowait, user + nice + system + idle + iowait + irq + softirq + steal)


def used_by(pid: int) -> float:
    """Seconds of a process with all its threads; 0 when it has ended."""
    try:
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except OSError:
        return 0.0
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def used_by_units(machines: tuple[Machine, ...]) -> Counter[str]:
    """Microseconds by unit without `.service`, over all the machines; instances like `web@1` count as `web`.

    From control groups, so processes that have ended count too. `others` are the units that timers start, and logins.
    """
    used = Counter[str]()
    for machine in machines:
        group = group_of(machine)
        used["others"] += _used_by_group(group)
        for folder, _, _ in os.walk(group):
            if folder.endswith((".service", "/init.scope")):
                microseconds, unit = _used_by_group(Path(folder)), Path(folder).stem.partition("@")[0]
                used["systemd" if unit == "init" else unit] += microseconds
                used["others"] -= microseconds
    return used


def group_of(machine: Machine) -> Path:
    group = cgroups.unified(machine)
    if group is None:
        raise UserError(machine.name, "it has no control group of version 2", "colonnade lab ps")
    return group


def _used_by_group(group: Path) -> int:
    """0 when its unit has ended."""
    try:
        return int(dict(line.split() for line in (group / "cpu.stat").read_text().splitlines())["usage_usec"])
    except OSError:
        return 0
