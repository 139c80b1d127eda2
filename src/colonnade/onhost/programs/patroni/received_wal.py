"""Keeps a new primary from archiving the segments that it has had as a replica.

PostgreSQL marks a received segment as archived only if the receiver has seen its end. A primary archives each segment
without a mark before it removes the file, hours later. The server that wrote the segment may have archived all of it,
and the archive then refuses the incomplete copy, and with it all later WAL.
"""

from __future__ import annotations

import glob
import os


def mark_as_archived(data: str, current: str) -> None:
    """Marks the segments before `current` that have no mark. A former primary's segments that wait keep waiting."""
    for segment in glob.glob("?" * 24, root_dir=f"{data}/pg_wal"):
        status = f"{data}/pg_wal/archive_status/{segment}"
        if segment < current and not os.path.exists(f"{status}.ready"):
            open(f"{status}.done", "a").close()
