"""Finds out whether etcd keeps crashing, or hangs in its start, because its data is old or damaged.

etcd also exits while its address is missing or its certificate cannot be read. So crashes alone prove nothing: only
etcd's own last words do. And etcd also hangs while the other members are away, so a hang counts only beside a leader.
"""

from __future__ import annotations

import os
import re
import subprocess
import time
from itertools import pairwise

from colonnade.onhost.lib.files import free_bytes, remove, text_or_empty, write_atomically

# So many crashes within so many seconds. systemd starts etcd again after a second.
CRASHES = 3
WINDOW = 120
# Bytes. etcd also ends if it has no room for two WAL files of 64 MB.
ROOM = 128 << 20
# Seconds. If etcd crashes with new data too, the data was not the cause.
BETWEEN_REPAIRS = 600
# Seconds that a trial lasts beyond the longest time between two crashes.
TRIAL_MARGIN = 5
# Seconds of a trial after a start that has timed out. etcd tries to announce itself every 7 s.
TRIAL_OF_HANG = 30

# The line with which etcd gives up. A crash of Go itself is followed by its stack.
LAST_WORDS = re.compile(r'^(?:panic: |fatal error: |\{"level":"(?:fatal|panic)")(?s:.*)', re.MULTILINE)
BAD_DATA = re.compile(
    r"\bwal(?:pb)?: |\bWAL\b|\bsnap: |snapshot|\bbbolt\b|\bmvcc\b|failed to open database|raft log|etcd/raft"
    r"|already been bootstrapped|data inconsistency|\bproto: |unexpected EOF"
)
# The cluster has replaced the member to which the data belongs. etcd logs this as a warning, and exits.
REMOVED = "the member has been permanently removed from the cluster"
# With these errors of the server, etcd cannot use good data either.
SERVER_FAULT = re.compile(
    "no space left|quota exceeded|read-only file system|permission denied|too many open files|already locked"
    "|out of memory|cannot allocate memory"
)


def blames_data(output: str) -> bool:
    """Returns whether the output of an etcd that has exited names its data as the reason."""
    last_words = LAST_WORDS.search(output)
    if not last_words:
        return REMOVED in output
    return bool(BAD_DATA.search(last_words[0])) and not SERVER_FAULT.search(last_words[0])


def cannot_follow(output: str) -> bool:
    """Returns whether an etcd that is still running has heard a leader, and yet has never become ready.

    Such a member has entries that the others have lost with a reset disk.
    """
    return "elected leader" in output and "ready to serve client requests" not in output


def note_end(data: str) -> None:
    """Notes a crash or a start that has timed out, but no other end by a signal. systemd says which."""
    if os.environ.get("SERVICE_RESULT") == "timeout":
        write_atomically(f"{data}.hung", "", durable=False)
    if os.environ.get("EXIT_CODE") == "exited":
        times = [*_recent_crashes(data), time.time()]
        write_atomically(f"{data}.crashes", " ".join(map(str, times)), durable=False)


def has_bad_data(data: str, variables: dict[str, str]) -> bool:
    """Returns whether etcd keeps crashing or hangs, and new data may help. `variables` are those of the next start.

    The user etcd may not read the journal. So this starts etcd once more, and reads its output.
    """
    if free_bytes(os.path.dirname(data)) < ROOM or _was_just_repaired(data):
        return False
    crashes, has_hung = _recent_crashes(data), os.path.exists(f"{data}.hung")
    if has_hung:
        seconds: float = TRIAL_OF_HANG
    elif len(crashes) >= CRASHES:
        seconds = max(later - earlier for earlier, later in pairwise(crashes)) + TRIAL_MARGIN
    else:
        return False
    # Without systemd's variables, with which the trial would report the unit as started.
    environment = {name: value for name, value in os.environ.items() if name.startswith(("ETCD_", "PATH"))} | variables
    environment["ETCD_LOG_LEVEL"] = "info"
    try:
        trial = subprocess.run(["etcd"], env=environment, capture_output=True, errors="replace", timeout=seconds)
    except subprocess.TimeoutExpired as running:
        forget_crashes(data)
        return has_hung and cannot_follow((running.stderr or b"").decode(errors="replace"))
    return blames_data(trial.stderr)


def forget_crashes(data: str) -> None:
    remove(f"{data}.crashes", f"{data}.hung")


def _was_just_repaired(data: str) -> bool:
    former = f"{data}.damaged"
    return os.path.exists(former) and abs(time.time() - os.path.getctime(former)) <= BETWEEN_REPAIRS


def _recent_crashes(data: str) -> list[float]:
    # A power cut can leave zeros in the file.
    times = map(float, text_or_empty(f"{data}.crashes").strip("\0").split())
    return [crash for crash in times if 0 <= time.time() - crash < WINDOW]
