"""Debian machines on this computer: systemd-nspawn on layers over one image, joined by a bridge."""

from colonnade.lab.host import Log
from colonnade.lab.lab import (
    cut,
    down,
    exists,
    heal,
    limit_cores,
    pause,
    ps,
    removed_machines,
    require_own,
    start,
    stop,
    up,
)
from colonnade.lab.spec import LabSpec, MachineState

__all__ = [
    "LabSpec",
    "Log",
    "MachineState",
    "cut",
    "down",
    "exists",
    "heal",
    "limit_cores",
    "pause",
    "ps",
    "removed_machines",
    "require_own",
    "start",
    "stop",
    "up",
]
