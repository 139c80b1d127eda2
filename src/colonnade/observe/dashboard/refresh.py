"""Looks again and again, and hands each snapshot on."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable
from dataclasses import replace
from time import monotonic

from colonnade.model.outline import Outline
from colonnade.observe.dashboard.build_snapshot import build_snapshot
from colonnade.observe.dashboard.live_updates import LiveUpdates
from colonnade.observe.dashboard.snapshot import Event, Observation, Snapshot
from colonnade.observe.dashboard.status_events import status_events

# Shown at once when a state changed, else once a second: numbers that change faster are not read.
OBSERVE_SECONDS = 0.2
RENDER_SECONDS = 1.0
KEPT = 100


async def keep_refreshing(hub: LiveUpdates, outline: Outline, observe: Callable[[], Observation]) -> None:
    """Until cancelled."""
    events: deque[Event] = deque(maxlen=KEPT)
    before: Snapshot | None = None
    last_render = 0.0
    while True:
        observation = observe()
        now = build_snapshot(outline, observation)
        events.extend(status_events(before, now) if before else ())
        if before is None or states(before) != states(now) or monotonic() - last_render >= RENDER_SECONDS:
            hub.publish(replace(now, events=tuple(sorted((*events, *now.events), key=lambda event: -event.at))))
            last_render = monotonic()
        before = now
        await asyncio.sleep(OBSERVE_SECONDS)


def states(snapshot: Snapshot) -> tuple[object, ...]:
    return snapshot.status.verdict, snapshot.status.reasons, tuple((row.state, row.marks) for row in snapshot.rows)
