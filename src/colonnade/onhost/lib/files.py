"""Writes files so that they survive a power cut, and locks them."""

from __future__ import annotations

import fcntl
import os
import time
from typing import IO

LOCK = "/run/colonnade.act.lock"


def write_atomically(path: str, data: bytes, mode: int) -> None:
    """After a power cut the file has its old content or the new one; once this returns, the new one."""
    beside = path + ".colonnade-new"
    descriptor = os.open(beside, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode)
    with os.fdopen(descriptor, "wb") as file:
        file.write(data)
    flush(beside)
    rename(beside, path)


def rename(source: str, target: str) -> None:
    """The new name is on the disk when this returns."""
    os.replace(source, target)
    flush(os.path.dirname(target))


def flush(path: str) -> None:
    """Writes a file's content, or a folder's names, to the disk."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def exclusive(path: str, wait: float) -> IO[str]:
    """An open, locked file; the lock ends with the process. BlockingIOError after `wait` seconds."""
    file = open(path, "a+")  # noqa: SIM115 - the caller holds it
    # Who may read a file may lock it too, and keep every operator out.
    os.fchmod(file.fileno(), 0o600)
    deadline = time.monotonic() + wait
    while True:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return file
        except BlockingIOError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)
