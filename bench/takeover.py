"""For how long a planned takeover stops writes: with an empty database, and with 2 GB.

A temporary lab has a site of three servers and a standby of one. A visitor writes through the old site's address.
"""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterable
from pathlib import Path

from tests.lab.standby.pair import PRODUCTION, STANDBY, Pair, add_standby, with_bucket

from bench.row import Row, at_most, skipped

NAME = "planned takeover"
# Rows of 1 kB that compress well, because the lab's bucket is in memory and slow.
FILL = "CREATE TABLE filling AS SELECT i, repeat(md5(i::text), 30) FROM generate_series(1, {rows}) AS i"


def pauses(spec: Path) -> Iterable[Row]:
    if os.geteuid() != 0:
        yield skipped(NAME, "needs root")
        return
    with tempfile.TemporaryDirectory(prefix="colonnade-") as folder, with_bucket(Path(folder) / "site") as pair:
        try:
            add_standby(pair)
            pair.run(STANDBY, "apply", "--yes")
            yield from measure(pair, int(os.environ.get("TAKEOVER_MB", "2000")))
        finally:
            pair.lab.lab("down")


def measure(pair: Pair, megabytes: int) -> Iterable[Row]:
    empty = pause(pair, PRODUCTION, STANDBY)
    yield at_most(f"{NAME}, three servers to one", empty, 30, "s", 1)
    pair.run(PRODUCTION, "stand-by", "--yes")
    yield at_most("  one server to three", pause(pair, STANDBY, PRODUCTION), 30, "s", 1)
    pair.run(STANDBY, "stand-by", "--yes")
    pair.sql(PRODUCTION, FILL.format(rows=megabytes * 1000))
    full = pause(pair, PRODUCTION, STANDBY)
    yield at_most(f"  with {megabytes / 1000:g} GB to empty", full / empty, 1.2, "", remark=f"{full:.1f} s")


def pause(pair: Pair, old: str, new: str) -> float:
    """Lets the new site take over, and returns the longest time in which a visitor could not write."""
    with pair.visitor(old).writing() as visitor:
        pair.run(new, "take-over", "--yes")
        visitor.await_writes()
    return float(visitor.longest_pause)
