"""The workers and processes that have been replaced, and still finish their work."""

from __future__ import annotations

from colonnade.model.probe import Readings


def old_copies(readings: Readings) -> list[tuple[str, str, int]]:
    """Returns the server and the unit of each old copy, and the Unix time at which it was replaced."""
    return [
        (server, unit, since)
        for server, own in readings.items()
        for reading in own
        for unit, since in (reading.facts.old_copies or {}).items()
    ]
