"""Writes files so that they survive a power cut; reads, removes and locks them."""

from __future__ import annotations

import errno
import fcntl
import os
from contextlib import suppress
from typing import IO

from colonnade.onhost.lib.polling import poll

LOCK = "/run/colonnade.act.lock"
NEW = ".colonnade-new"
"""Ends the name of a file while it is written."""


def write_atomically(path: str, content: str | bytes, mode: int = 0o644, *, durable: bool = True) -> None:
    """Replaces a file, so that readers see its old content or the new content. The umask does not change `mode`.

    Once this returns, the new content survives a power cut. `durable=False` does not wait for the disk: it suits a
    file that is soon written again, and that may be empty after a power cut.
    """
    beside = path + NEW
    with open(os.open(beside, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode), "wb") as file:
        os.fchmod(file.fileno(), mode)
        file.write(content.encode() if isinstance(content, str) else content)
    if durable:
        flush(beside)
        rename(beside, path)
    else:
        os.replace(beside, path)


def rename(source: str, target: str) -> None:
    """Renames a file or folder. The new name is on the disk when this returns."""
    os.replace(source, target)
    flush(os.path.dirname(target))


def flush(path: str) -> None:
    """Writes a file's content, or a folder's names, to the disk."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def text_or_empty(path: str) -> str:
    """Returns a file's text, or "" if it cannot be read: a file in /proc vanishes when its process ends."""
    with suppress(OSError), open(path, errors="replace") as file:
        return file.read()
    return ""


def remove(*paths: str) -> None:
    """Removes those of these files that exist."""
    for path in paths:
        with suppress(FileNotFoundError):
            os.unlink(path)


def free_bytes(folder: str) -> int:
    disk = os.statvfs(folder)
    return disk.f_bavail * disk.f_frsize


def exclusive(path: str, wait: float) -> IO[str]:
    """Returns the file, open and locked until it is closed. Raises BlockingIOError after `wait` seconds."""
    file = open(path, "a+")  # noqa: SIM115 - the caller holds it
    # Who may read a file may lock it too, and keep every operator out.
    os.fchmod(file.fileno(), 0o600)
    for _ in poll(wait, 0.1):
        with suppress(BlockingIOError):
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return file
    raise BlockingIOError(errno.EAGAIN, os.strerror(errno.EAGAIN))
