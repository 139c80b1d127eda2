"""Gives each unit in a lab its `CPUWeight`, on a computer whose controller `cpu` has version 1.

systemd in a machine cannot use that controller. Without the weights, a load balancer competes with each busy thread.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path

from colonnade.components.patroni.api import UNIT as PATRONI
from colonnade.lab import LabSpec, cgroups, nspawn
from colonnade.lab.spec import Machine

CONTROLLER = Path("/sys/fs/cgroup/cpu")
DEFAULT_WEIGHT = 100
DEFAULT_SHARES = 1024
OWN_SHARES = 100 * DEFAULT_SHARES
# The kernel keeps a process with a real-time priority out of a new group.
REAL_TIME_UNIT = "keepalived.service"


def can_set_weights() -> bool:
    return os.access(CONTROLLER / "cpu.shares", os.W_OK)


@contextmanager
def unit_weights(lab: LabSpec, machines: Iterable[Machine]) -> Iterator[None]:
    """Applies the weights to the units that run now. Does nothing where the computer does not allow it."""
    groups = {machine: CONTROLLER / f"weights-{lab.site}-{machine.name}" for machine in machines if can_set_weights()}
    try:
        for machine, group in groups.items():
            _apply_weights(lab, machine, group)
        yield
    finally:
        for group in groups.values():
            _remove_group(group)


@contextmanager
def preferred() -> Iterator[None]:
    """Lets this process go before all machines, in a group of its own. A niceness counts only within one session."""
    if not can_set_weights():
        yield
        return
    group = CONTROLLER / f"weights-{os.getpid()}"
    try:
        group.mkdir()
        (group / "cpu.shares").write_text(str(OWN_SHARES))
        (group / "cgroup.procs").write_text(str(os.getpid()))
        yield
    finally:
        _remove_group(group)


def _apply_weights(lab: LabSpec, machine: Machine, machine_group: Path) -> None:
    own_group = cgroups.unified(machine)
    assert own_group, f"{machine.name} does not run"
    weights = _weights(lab, machine)
    for unit in _units_in(own_group / "payload/system.slice"):
        copy_group(unit, machine_group / unit.name, weights)


def copy_group(unit: Path, group: Path, weights: Mapping[str, int]) -> None:
    """Makes a group with the unit's weight and processes. As in systemd, one weight in a slice divides that slice."""
    group.mkdir(parents=True, exist_ok=True)
    shares = DEFAULT_SHARES * weights.get(unit.name, DEFAULT_WEIGHT) // DEFAULT_WEIGHT
    (group / "cpu.shares").write_text(str(shares))
    members = _units_in(unit)
    if any(member.name in weights for member in members):
        for member in members:
            copy_group(member, group / member.name, weights)
        return
    for process in _processes_in(unit):
        # A process may end meanwhile.
        with suppress(FileNotFoundError, ProcessLookupError):
            target = group / _part_of_patroni(process) if unit.name == PATRONI else group
            target.mkdir(exist_ok=True)
            (target / "cgroup.procs").write_text(process)


def _units_in(parent: Path) -> list[Path]:
    units = (path for path in parent.glob("*/") if path.suffix in (".service", ".slice"))
    return [unit for unit in units if unit.name != REAL_TIME_UNIT]


def _processes_in(unit: Path) -> list[str]:
    processes: list[str] = []
    # A unit may end meanwhile.
    with suppress(FileNotFoundError):
        for listing in unit.rglob("cgroup.procs"):
            processes += listing.read_text().split()
    return processes


def _part_of_patroni(process: str) -> str:
    """Returns the group that /etc/colonnade/patroni/postgres would give the process."""
    return "postgres" if Path(f"/proc/{process}/comm").read_text() == "postgres\n" else "patroni"


def _weights(lab: LabSpec, machine: Machine) -> dict[str, int]:
    """Returns the weight of each unit that sets one."""
    weights = {}
    for block in nspawn.run_script(lab, machine, "systemctl show -p Id -p CPUWeight '*'").strip().split("\n\n"):
        properties = dict(line.split("=", 1) for line in block.splitlines())
        if properties.get("CPUWeight", "").isdigit():
            weights[properties["Id"]] = int(properties["CPUWeight"])
    return weights


def _move_processes(listing: Path, group: Path) -> None:
    # A unit or a process may end meanwhile.
    with suppress(FileNotFoundError):
        for process in listing.read_text().split():
            with suppress(ProcessLookupError):
                (group / "cgroup.procs").write_text(process)


def _remove_group(machine_group: Path) -> None:
    for group in sorted(machine_group.glob("**/"), reverse=True):
        while (group / "cgroup.procs").exists():
            _move_processes(group / "cgroup.procs", CONTROLLER)
            # It is busy if a process has forked meanwhile.
            with suppress(OSError):
                group.rmdir()
