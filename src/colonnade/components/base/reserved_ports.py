"""The kernel must give no outgoing connection a port on which a daemon or a worker will listen."""

from __future__ import annotations

from itertools import groupby

from colonnade.components.shared.postgres.clients import PRIMARY_PORT, REPLICA_PORT
from colonnade.model.layout import Layout

OUTGOING_PORTS = range(15000, 65001)


def reserved_ports(layout: Layout) -> str:
    """Returns the site's ports among those of outgoing connections, as in `15432-15433,26379`."""
    listened = {PRIMARY_PORT, REPLICA_PORT, *(listener.port for listener in layout.listeners)}
    ports = sorted(port for port in listened if port in OUTGOING_PORTS)
    runs = ([port for _, port in run] for _, run in groupby(enumerate(ports), lambda pair: pair[1] - pair[0]))
    return ",".join(f"{run[0]}-{run[-1]}" if run[1:] else str(run[0]) for run in runs)
