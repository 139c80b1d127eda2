"""A quota of processor time for a machine, so that a few cores can play servers of equal size."""

from __future__ import annotations

from pathlib import Path

from colonnade.errors import UserError
from colonnade.lab import cgroups, processes
from colonnade.lab.spec import Machine

# Microseconds. A machine that has used its share waits until the period ends: the usual 100 ms would show as latency.
PERIOD = 20_000
LEAST = 0.05
"""Cores: the kernel takes no quota below a millisecond."""


def cores_of(machine: Machine) -> float | None:
    """None without a quota."""
    return float(_record(machine).read_text()) if _record(machine).exists() else None


def set_cores(machine: Machine, cores: float | None) -> None:
    """For a running machine, and after each boot. None lifts it. Raises UserError when this computer cannot."""
    if cores is None and cores_of(machine) is None:
        return
    _enforce(machine, cores)
    if cores is None:
        _record(machine).unlink()
    else:
        _record(machine).write_text(str(cores))


def restore(machine: Machine) -> None:
    """After a boot, which has made new control groups."""
    if cores := cores_of(machine):
        _enforce(machine, cores)


def _enforce(machine: Machine, cores: float | None) -> None:
    def members() -> tuple[int, ...]:
        running = processes.find(machine, processes.all_processes())
        return running.members if running else ()

    try:
        cgroups.limit_processor(machine, round(cores * PERIOD) if cores else None, PERIOD, members)
    except OSError as error:
        hint = "its control groups need the controller cpu; or leave out --cores"
        raise UserError(machine.name, f"this computer cannot limit its processor time: {error}", hint) from error


def _record(machine: Machine) -> Path:
    return machine.folder / "cores"
