"""The readings of database replicas, corrected by what their primary says."""

from __future__ import annotations

from dataclasses import replace

from colonnade.model.probe import ProbeFacts, Reading, Readings, Status


def as_primary_sees(readings: Readings) -> Readings:
    """Corrects the replicas' readings with their primary's view.

    A replica calls itself streaming between two refusals, and while it is too far behind to confirm a commit.
    """
    senders = [r.facts.senders for server in readings.values() for r in server if r.facts.senders is not None]
    if len(senders) != 1:
        return readings
    states = senders[0]

    def corrected(server: str, reading: Reading) -> Reading:
        """Returns the reading, downgraded if the replica claims to stream and the primary does not confirm it."""
        if reading.facts.replication != "streaming" or states.get(server) == "streaming":
            return reading
        facts = with_progress(replace(reading.facts, replication=states.get(server, "none")))
        if states.get(server) == "catchup":
            return replace(reading, status=Status.DEGRADED, text="replica, catching up", facts=facts)
        return replace(reading, status=Status.DOWN, text="replica, receives no WAL", facts=facts)

    return {
        server: tuple(corrected(server, reading) for reading in server_readings)
        for server, server_readings in readings.items()
    }


def with_progress(facts: ProbeFacts) -> ProbeFacts:
    """Adds the replayed WAL position to a replica's facts, as its progress.

    The replica may be replaying WAL from the archive, or from a primary that is far ahead.
    """
    return replace(facts, progress=f"has replayed WAL up to {'?' if facts.wal is None else facts.wal}")
