"""Cluster-wide problems of PostgreSQL: retained WAL and transaction ID wraparound."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import pairwise

from colonnade.components.patroni.diagnostics import advice
from colonnade.components.patroni.diagnostics.holders import Holder, drop_slot, holders_of
from colonnade.components.patroni.diagnostics.query import rows
from colonnade.model.diagnostic import DAY, Answer, Problem
from colonnade.model.scripts import sql_script
from colonnade.model.site import Site
from colonnade.onhost.lib.sizes import format_size

SLOTS = sql_script("components/patroni", "idle-slots")
# A shorter absence gives no reliable rate.
HOUR = 3600.0

WRAPAROUND = sql_script("components/patroni", "wraparound")
# Autovacuum freezes from 200 million on. PostgreSQL refuses writes 3 million before 2^31.
LATE, LAST = 400_000_000, (1 << 31) - 3_000_000
# Younger rows are frozen by no vacuum (vacuum_freeze_min_age): their readers hold nothing back.
YOUNG = 50_000_000
# Rows that several transactions lock at once use these up. Autovacuum freezes from half of them on.
MEMBERS, MANY_MEMBERS, TOO_MANY_MEMBERS = 2**32, 2_500_000_000, 3_500_000_000
FREEZE = f"on the primary: {advice.AS_POSTGRES} vacuumdb --all --freeze"


def read_slots(site: Site, answer: Answer) -> Iterable[Problem]:
    """Yields a problem for each replication slot in the answer: it has lost its WAL, or has no reader."""
    for slot in rows(answer.text):
        name = f"replication slot {slot['slot']}"
        if slot["lost"]:
            yield Problem(f"{name} has lost its WAL", drop_slot(site, slot["slot"], is_lost=True), 0)
            continue
        kept, idle, room = (slot[key] or 0 for key in ("kept", "idle", "room"))
        # The retained WAL has accumulated since the slot became inactive.
        days = room / (kept / idle) / DAY if idle > HOUR and kept > 0 and slot["room"] is not None else None
        text = f"{name} has no reader and keeps {format_size(max(kept, 0))} of WAL"
        yield Problem(text, drop_slot(site, slot["slot"]), days)


def read_wraparound(site: Site, answer: Answer) -> Iterable[Problem]:
    """Yields a problem if transaction IDs or multixact members are running out, and names what holds vacuum back."""
    for counters in (row for row in rows(answer.text) if "used_ids" in row):
        used_ids, members = counters["used_ids"], counters["members"]
        holders = holders_of(site, answer.texts)
        if used_ids >= LATE:
            used = f"{used_ids / 1e6:.0f} of {LAST / 1e6:.0f} million"
            text = f"PostgreSQL refuses writes when its transaction IDs run out: {used} are used"
            pace = sum(rise_per_day(series.points) for series in answer.history)
            days = (LAST - used_ids) / pace if pace else None
            yield _with_remedy(text, [holder for holder in holders if holder.age > YOUNG], days)
        if members >= MANY_MEMBERS:
            text = f"inserts fail when PostgreSQL's multixact members run out: {members / MEMBERS:.0%} are used"
            old = [holder for holder in holders if holder.since < answer.now - HOUR]
            yield _with_remedy(text, old, 0 if members >= TOO_MANY_MEMBERS else None)


def _with_remedy(text: str, holders: Sequence[Holder], days: float | None) -> Problem:
    """Returns the problem with how to end the first holder. Without a holder, a vacuum helps."""
    if holders:
        return Problem(f"{text}, and {holders[0].name} holds vacuum back", holders[0].remedy, days)
    return Problem(text, FREEZE, days)


def rise_per_day(points: Sequence[tuple[float, float]]) -> float:
    """Returns the mean rise per day of a number, and ignores its falls, which happen when vacuum freezes."""
    steps = [(later - at, after - before) for (at, before), (later, after) in pairwise(points)]
    rises = [(seconds, rise) for seconds, rise in steps if rise >= 0]
    seconds = sum(seconds for seconds, _ in rises)
    return sum(rise for _, rise in rises) / seconds * DAY if seconds else 0.0


def read_transactions(site: Site, server: str, answer: Answer) -> Iterable[Problem]:
    """Yields a problem for each holder on this server that has kept dead rows for more than a day."""
    for holder in holders_of(site, {server: answer.text}):
        if (days := (answer.now - holder.since) / DAY) > 1 and not holder.only_freezing:
            text = f"vacuum has removed nothing for {days:.0f} days, because of {holder.name}"
            yield Problem(text, holder.remedy)
