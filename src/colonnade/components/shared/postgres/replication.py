"""The readings of database replicas, corrected by what their primary says."""

from __future__ import annotations

from dataclasses import replace

from colonnade.model.probe import Reading, Readings, Status


def as_primary_sees(readings: Readings) -> Readings:
    """A replica calls itself streaming between two refusals, and while it is too far behind to confirm a commit."""
    senders = [r.facts["senders"] for server in readings.values() for r in server if "senders" in r.facts]
    if len(senders) != 1:
        return readings
    states = {name: state for name, _, state in (sender.partition("=") for sender in senders[0].split())}

    def corrected(server: str, reading: Reading) -> Reading:
        if reading.facts.get("replication") != "streaming" or states.get(server) == "streaming":
            return reading
        facts = with_progress({**reading.facts, "replication": states.get(server, "none")})
        if states.get(server) == "catchup":
            return replace(reading, status=Status.DEGRADED, text="replica, catching up", facts=facts)
        return replace(reading, status=Status.DOWN, text="replica, receives no WAL", facts=facts)

    return {server: tuple(corrected(server, reading) for reading in own) for server, own in readings.items()}


def with_progress(facts: dict[str, str]) -> dict[str, str]:
    """It may be replaying WAL from the archive, or from a primary that is far ahead."""
    return facts | {"progress": f"has replayed WAL up to {facts['wal']}"}
