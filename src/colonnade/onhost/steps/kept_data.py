"""Keeps a copy of a stopped database while a restore replaces it. Each step may be repeated after an interruption."""

from __future__ import annotations

import json
import os
from typing import Literal

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import require, run
from colonnade.onhost.lib.copy_size import room_for_copy
from colonnade.onhost.lib.database_volume import require_volume
from colonnade.onhost.lib.files import exclusive, free_bytes, rename, text_or_empty, write_atomically

KEPT = "/var/lib/postgresql/kept"
"""It has a folder with the name of a `Kind`, but only while that copy is whole."""
PART, SEQUENCES = f"{KEPT}/part", f"{KEPT}/sequences.json"
# A step goes on when its operator is gone. The next step waits for it, for at most these seconds.
LOCK, PATIENCE = "/run/colonnade-kept.lock", 6 * 3600
Kind = Literal["primary", "member"]
KINDS: tuple[Kind, ...] = ("primary", "member")


def kept_kind() -> Kind | None:
    """Returns whose data is kept: that of a primary that ran until the restore, or of any other member."""
    return next((kind for kind in KINDS if os.path.isdir(f"{KEPT}/{kind}")), None)


def has_room(data: str) -> bool:
    """Returns whether a copy fits, and leaves a quarter of its size for the WAL that a restore replays.

    Raises Failed if the database's volume is missing: a restore would then fill the root disk.
    """
    require_volume()
    if not os.path.isdir(data):
        return True
    return room_for_copy(_size(data)) <= free_bytes(os.path.dirname(KEPT)) + _size(KEPT)


def keep_data(data: str, kind: Kind) -> bool:
    """Copies the data, unless a copy is kept already. Returns False if the disk has no room for it."""
    with exclusive(LOCK, PATIENCE):
        if kept_kind():
            return True
        if not has_room(data):
            return False
        require(["rm", "-rf", KEPT])
        os.makedirs(PART)
        if os.path.isdir(data):
            _copy(data, PART)
        rename(PART, f"{KEPT}/{kind}")
        return True


def keep_sequences(values: dict[str, dict[str, int]]) -> None:
    """Stores the last values of each app's sequences, until the kept data is discarded."""
    os.makedirs(KEPT, exist_ok=True)
    write_atomically(SEQUENCES, json.dumps(values), 0o600)


def kept_sequences() -> dict[str, dict[str, int]]:
    return dict(json.loads(text_or_empty(SEQUENCES) or "{}"))


def put_back(data: str) -> None:
    """Replaces the data by the kept copy, which stays."""
    with exclusive(LOCK, PATIENCE):
        if not (kind := kept_kind()):
            raise Failed("has no copy of its former data")
        if os.path.isdir(data):
            require(["find", data, "-mindepth", "1", "-delete"])
        if os.listdir(f"{KEPT}/{kind}"):
            _copy(f"{KEPT}/{kind}", data)


def discard_kept() -> None:
    """Deletes the kept copy. It is renamed first, so that a half-deleted copy is never used."""
    with exclusive(LOCK, PATIENCE):
        if kind := kept_kind():
            rename(f"{KEPT}/{kind}", PART)
        require(["rm", "-rf", KEPT])


def _copy(source: str, target: str) -> None:
    """Copies a folder's content with its owners and modes, and flushes it to disk."""
    require(["cp", "-a", "--reflink=auto", f"{source}/.", target])
    require(["sync", "--file-system", target])


def _size(folder: str) -> int:
    """Returns the folder's bytes on disk. du fails when a file vanishes, and still prints the sum last."""
    size = run(["du", "-sB1", folder]).stdout.splitlines()[-1].partition("\t")[0]
    return int(size) if size.isdigit() else 0
