"""Files that visitors upload, on an app server: which there are, and a tar archive of them in either direction.

As the app's user: what the app has put there, links among it, leads to nothing that the app cannot read or write.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import stat
import sys
import tarfile
from collections.abc import Iterator, Sequence
from typing import NoReturn, TypedDict

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.files import NEW
from colonnade.onhost.lib.users import acting_as

PIECE = 1 << 20
# JuiceFS shows these at the top of each mount. No visitor has uploaded them.
RESERVED = frozenset((".accesslog", ".config", ".control", ".stats", ".trash"))


class Listing(TypedDict):
    files: dict[str, tuple[int, int]]
    """Path below the folder: size, and time of the last change."""
    links: list[str]
    free: int
    """Bytes."""


@contextlib.contextmanager
def as_app(user: str) -> Iterator[None]:
    """Acts as the app's user, and turns an OSError into Failed."""
    os.umask(0o022)
    try:
        with acting_as(user):
            yield
    except OSError as error:
        raise Failed(error.strerror or str(error)) from error


def list_uploads(folder: str, user: str) -> Listing:
    with as_app(user):
        return list_folder(folder)


def list_folder(folder: str) -> Listing:
    """Lists files and links. The app goes on: what it deletes meanwhile is left out."""
    entries, links = {}, []
    os.listdir(folder)  # It must be there itself.
    for parent, folders, names in os.walk(folder, onerror=fail):
        if parent == folder:
            folders[:] = [name for name in folders if name not in RESERVED]
            names[:] = [name for name in names if name not in RESERVED]
        for name in (*folders, *names):
            path = os.path.join(parent, name)
            with contextlib.suppress(FileNotFoundError):
                status = os.lstat(path)
                if stat.S_ISREG(status.st_mode):
                    entries[os.path.relpath(path, folder)] = (status.st_size, int(status.st_mtime))
                elif stat.S_ISLNK(status.st_mode):
                    links.append(os.path.relpath(path, folder))
    disk = os.statvfs(folder)
    return {"files": entries, "links": links, "free": disk.f_bavail * disk.f_frsize}


def fail(error: OSError) -> None:
    """Raises the error, unless it only says that a file has vanished."""
    if not isinstance(error, FileNotFoundError):
        raise error


def receive_uploads(folder: str, user: str) -> None:
    """Unpacks the tar on standard input. Each file is written atomically, so a second run can send the others."""
    with as_app(user), tarfile.open(fileobj=sys.stdin.buffer, mode="r|") as archive:
        for member in archive:
            path = os.path.join(folder, member.name)
            os.makedirs(os.path.dirname(path), exist_ok=True)
            beside = path + NEW
            with open(beside, "wb") as target:
                shutil.copyfileobj(archive.extractfile(member), target, PIECE)  # type: ignore[arg-type]
            os.utime(beside, (member.mtime, member.mtime))
            os.replace(beside, path)


def send_uploads(folder: str, user: str, names: Sequence[str]) -> NoReturn:
    """Writes a tar archive to standard output, and ends the process. Files that are gone by now are left out."""
    with acting_as(user), tarfile.open(fileobj=sys.stdout.buffer, mode="w|") as archive:
        for name in names:
            path = os.path.join(folder, name)
            if os.path.isfile(path):
                archive.add(path, name, recursive=False)
    sys.exit()
