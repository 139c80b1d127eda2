"""What `backup` and `watch` share on a server that keeps backups: their settings, state and lock."""

from __future__ import annotations

import fcntl
import os
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TypedDict

from colonnade.onhost.lib.answers import Document

# In the state folder, while the last backup has failed.
FAILED = "backup-failed"
# In the state folder, while the storage answers and lacks a backup.
DUE = "backup-due"
# pgBackRest's exit status while a backup runs.
LOCKED = 50
# Codes in `pgbackrest info`.
HEALTHY, NO_REPOSITORY, NO_BACKUP, UNREADABLE = 0, 1, 2, 99
DAY = 86400
NEW_ARCHIVE = "colonnade backup now --new-archive"
OTHER_HISTORY = "the archive has WAL of another history"

Backup = Document
"""An entry of `pgbackrest info`."""


class Member(TypedDict):
    name: str
    address: str
    host: str | None


class Settings(TypedDict):
    config: str
    stanza: str
    state: str
    folder: str | None
    """The repository on this server's disk, or None with a bucket."""
    data: str
    days: int
    corruption: str
    members: list[Member]


def current_database(info: Document) -> tuple[int, list[Backup]]:
    """Returns the number of the newest database and its backups. `restore --from-nothing` begins a new database."""
    newest = max((database["id"] for database in info["db"]), default=0)
    return newest, [backup for backup in info["backup"] if backup["database"]["id"] == newest]


@contextmanager
def repository_lock(state: str) -> Iterator[bool]:
    """Yields whether it has the lock under which backups are made, or counted and deleted."""
    descriptor = os.open(state, os.O_RDONLY)
    try:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            yield False
        else:
            yield True
    finally:
        os.close(descriptor)
