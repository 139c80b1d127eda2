"""Counts how often etcd has ended by itself lately, as it does with old or damaged data."""

from __future__ import annotations

import os
import time

from colonnade.onhost.lib.files import free_bytes, remove, text_or_empty, write_atomically

# So many crashes within so many seconds. systemd starts etcd again after a second.
CRASHES, WINDOW = 3, 120
# Bytes. etcd also ends if it has no room for two WAL files of 64 MB.
ROOM = 128 << 20
# Seconds. If etcd crashes with new data too, the data was not the cause.
BETWEEN_REPAIRS = 600


def note_end(data: str) -> None:
    """Notes a crash, unless a signal has ended etcd or it has not run. systemd says which."""
    if os.environ.get("EXIT_CODE") == "exited":
        times = [*_recent_crashes(data), time.time()]
        write_atomically(f"{data}.crashes", " ".join(map(str, times)), durable=False)


def has_bad_data(data: str) -> bool:
    """Returns whether etcd keeps crashing, and new data may help."""
    if len(_recent_crashes(data)) < CRASHES or free_bytes(os.path.dirname(data)) < ROOM:
        return False
    former = f"{data}.damaged"
    return not os.path.exists(former) or abs(time.time() - os.path.getctime(former)) > BETWEEN_REPAIRS


def forget_crashes(data: str) -> None:
    remove(f"{data}.crashes")


def _recent_crashes(data: str) -> list[float]:
    # A power cut can leave zeros in the file.
    times = map(float, text_or_empty(f"{data}.crashes").strip("\0").split())
    return [crash for crash in times if 0 <= time.time() - crash < WINDOW]
