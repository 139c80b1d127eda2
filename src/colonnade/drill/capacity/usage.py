"""What a server has used during one step, from two readings of its counters. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from colonnade.onhost.steps.usage import Counters


@dataclass(frozen=True)
class Usage:
    cores: float
    """That it has: in the lab its quota, if any."""
    processor: float
    """The share of them that it used."""
    computer: float
    """The busy share of all processors that its kernel has. In the lab those of this computer."""
    disk: float
    """The share of the time in which a process waited for a disk."""
    units: Mapping[str, float]
    """Cores, by the unit's name without `.service`."""


def usage_between(before: Counters, after: Counters, quota: float | None, in_lab: bool) -> Usage:
    """Returns what a server has used between two readings."""
    seconds, cores = after["at"] - before["at"], quota or after["cores"]
    computer = 1 - (after["idle"] - before["idle"]) / max(1, after["ticks"] - before["ticks"])
    # A real server also loses time to its hypervisor, which no control group counts.
    processor = (after["used"] - before["used"]) / seconds / cores if in_lab else computer
    # A unit that was restarted counts from zero.
    units = {name: max(0.0, used - before["units"].get(name, 0.0)) / seconds for name, used in after["units"].items()}
    return Usage(cores, min(1.0, processor), computer, (after["disk"] - before["disk"]) / seconds, units)
