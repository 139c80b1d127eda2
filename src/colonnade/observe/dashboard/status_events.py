"""What changed from one look to the next, as events of the timeline. Pure.

Only what nobody records: failovers and deploys come from Prometheus alone, so each is listed once.
"""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.model.probe import Status
from colonnade.observe.dashboard.snapshot import Event, Snapshot
from colonnade.observe.status import UNKNOWN, address_holders


def status_events(before: Snapshot, after: Snapshot) -> Iterable[Event]:
    """Nothing while no server is reachable: an operator's link that broke changes no site. Nothing either until every
    server has been asked once: what is seen for the first time may have been so for months."""
    first = any(row.is_pending for row in before.rows)
    if first or UNKNOWN in (before.status.verdict, after.status.verdict):
        return
    yield from _servers(before, after)
    for address in after.outline.addresses:
        old, new = (address_holders(snapshot.status.servers, address) for snapshot in (before, after))
        if old != new and new:
            yield Event(after.at, "address", f"{address} is held by {' and '.join(new)}", new[0])


def _servers(before: Snapshot, after: Snapshot) -> Iterable[Event]:
    for old, new in zip(before.rows, after.rows, strict=True):
        if new.state is Status.UNKNOWN is not old.state:
            yield Event(after.at, "lost", f"{new.name}: {new.remarks}", new.name)
        elif old.state is Status.UNKNOWN is not new.state:
            yield Event(after.at, "back", f"{new.name} is seen", new.name)
