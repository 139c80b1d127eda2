"""Files on the operator's computer, written atomically; most of them private."""

from __future__ import annotations

import fcntl
import os
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from colonnade.errors import UserError
from colonnade.onhost.lib.files import flush

STATE = ".colonnade"
"""The folder beside the spec, with a folder for each environment."""


def create(path: Path, content: bytes) -> bool:
    """Writes a file that only its owner may read; False when there is one already, which stays as it is."""
    beside = _written(path, content)
    try:
        path.hardlink_to(beside)  # unlike a rename, refuses to replace what another process has just made
    except FileExistsError:
        return False
    except OSError:  # a file system without hard links
        beside.replace(path)
    finally:
        beside.unlink(missing_ok=True)
    _flush_folder(path)
    return True


def replace(path: Path, content: bytes) -> None:
    """Puts a file that only its owner may read in the place of the one that is there."""
    _written(path, content).replace(path)
    _flush_folder(path)


def rewrite(path: Path, content: bytes) -> None:
    """Replaces the file's content atomically and keeps its permissions."""
    mode = path.stat().st_mode & 0o777
    beside = _written(path, content)
    beside.chmod(mode)
    beside.replace(path)
    _flush_folder(path)


def private_folder(path: Path) -> None:
    """Makes a folder that only its owner may enter; one that is there stays as it is."""
    try:
        make_parents(path)
        path.mkdir(mode=0o700, exist_ok=True)
    except OSError as error:
        raise UserError(str(path), f"cannot be created: {error.strerror}", "make this folder writable") from None


def make_parents(path: Path) -> None:
    """Creates the folders above the path, and hides colonnade's own folder from git: it has a lab's private keys."""
    for folder in reversed(path.parents):
        if not folder.exists():
            folder.mkdir(exist_ok=True)
            _give_to_owner(folder)
        if folder.name == STATE:
            with suppress(FileExistsError), (folder / ".gitignore").open("x") as rules:
                rules.write("*\n")
                _give_to_owner(folder / ".gitignore")


def _give_to_owner(path: Path) -> None:
    """Gives what root has created to the owner of the project, whose commands need it too."""
    above = path.parent.stat()
    # Only root may, and only on a file system that has owners.
    with suppress(OSError):
        os.chown(path, above.st_uid, above.st_gid, follow_symlinks=False)


@contextmanager
def alone(folder: Path) -> Iterator[None]:
    """Holds a lock during the block, which keeps out other processes that ask for the same lock."""
    handle = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield
    finally:
        os.close(handle)


def _flush_folder(path: Path) -> None:
    """Flushes the file's folder, so that a power cut cannot take its name away. Some file systems cannot do that."""
    with suppress(OSError):
        flush(str(path.parent))


def _written(path: Path, content: bytes) -> Path:
    """Writes a temporary file beside `path`, and returns its path.

    It has mode 0600 from its first byte on, and is on the disk before it gets its name.
    """
    try:
        handle, name = tempfile.mkstemp(prefix=f".{path.name}.", dir=path.parent)
        with os.fdopen(handle, "wb") as file:
            file.write(content)
            file.flush()
            os.fsync(file.fileno())
    except OSError as error:
        raise UserError(str(path), f"cannot be written: {error.strerror}", "make its folder writable") from None
    return Path(name)
