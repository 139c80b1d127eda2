"""Deterministic tar.gz files: the same content gives the same bytes, on any computer."""

from __future__ import annotations

import gzip
import hashlib
import os
import shutil
import tarfile
import tempfile
from collections.abc import Iterable
from dataclasses import dataclass
from io import BytesIO
from pathlib import Path
from typing import IO

from colonnade.errors import UserError


@dataclass(frozen=True, slots=True)
class Member:
    """A file of an archive, or with `target` a symbolic link."""

    name: str
    content: Path | bytes
    executable: bool = False
    target: str | None = None
    mtime: int | None = None
    """What follows from the content when None."""
    size: int | None = None
    """Bytes of the file that belong to the member; all when None."""
    folder: bool = False
    """An empty folder."""

    def read(self) -> bytes:
        """Returns the bytes that identify the member: a file's content, a link's target."""
        if self.target is not None:
            return self.target.encode()
        if isinstance(self.content, bytes):
            return self.content
        with self.content.open("rb") as file:
            return file.read(-1 if self.size is None else self.size)


# Level 6 is a tenth smaller and takes four times as long: worth it only below some 5 Mbit/s.
COMPRESSION_LEVEL = 1


def write(path: Path, members: Iterable[Member], level: int = COMPRESSION_LEVEL) -> Path:
    """Writes the archive beside its place, then renames it: a reader never sees half an archive.

    One member after the other is in memory, for an image may have gigabytes.
    """
    path.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.NamedTemporaryFile(dir=path.parent, delete=False) as raw:
        half = Path(raw.name)
        try:
            _fill(raw, members, level)
            half.replace(path)
        except BaseException:
            half.unlink(missing_ok=True)
            raise
    return path


def unpack(members: Iterable[Member], folder: Path) -> None:
    """Writes the members to a folder as they are in an archive."""
    for member in members:
        path = folder / member.name
        path.parent.mkdir(parents=True, exist_ok=True)
        if member.target is not None:
            path.symlink_to(member.target)
            continue
        path.write_bytes(member.read())
        path.chmod(0o755 if member.executable else 0o644)


def extract(archive: Path | IO[bytes], folder: Path) -> None:
    """Unpacks the files and folders that a server sent. Raises UserError for a path outside the folder.

    tarfile's own `filter="data"` is missing in the Python of Debian 12.
    """
    with tarfile.open(archive) if isinstance(archive, Path) else tarfile.open(fileobj=archive) as tar:
        for member in tar:
            path = folder / member.name
            if not (member.isfile() or member.isdir()) or not path.resolve().is_relative_to(folder.resolve()):
                raise UserError(member.name, "an archive from a server holds more than files of its own folder")
            _extract(tar, member, path)


def _extract(tar: tarfile.TarFile, member: tarfile.TarInfo, path: Path) -> None:
    content = tar.extractfile(member)
    if content is None:
        path.mkdir(parents=True, exist_ok=True)
        return
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("wb") as file:
        shutil.copyfileobj(content, file)
    path.chmod(0o755 if member.mode & 0o100 else 0o644)
    os.utime(path, (member.mtime, member.mtime))


def compress(data: bytes) -> bytes:
    """Compresses at the best level, because the result is made once and served often."""
    return gzip.compress(data, 9, mtime=0)


def digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def stamp(content: str) -> int:
    """Returns a modification time that follows from the content's digest, in 2001 to 2010.

    nginx builds ETag from time and size. With one fixed time, an edit that keeps the size would look unchanged to
    browsers; with the time of the unpacking, two web servers would disagree on the same file.
    """
    return 1_000_000_000 + int(content[:7], 16)


def _fill(raw: IO[bytes], members: Iterable[Member], level: int) -> None:
    """Writes the members to `raw` as a tar.gz file."""
    with (
        gzip.GzipFile(filename="", mode="wb", compresslevel=level, fileobj=raw, mtime=0) as packed,
        tarfile.open(fileobj=packed, mode="w", format=tarfile.PAX_FORMAT) as tar,
    ):
        for member in members:
            _add(tar, member)


def _add(tar: tarfile.TarFile, member: Member) -> None:
    data = member.read()
    info = tarfile.TarInfo(member.name)
    info.mode = 0o755 if member.executable else 0o644
    info.mtime = stamp(digest(data)) if member.mtime is None else member.mtime
    if member.target is not None:
        info.type, info.linkname, info.mode = tarfile.SYMTYPE, member.target, 0o777
        tar.addfile(info)
        return
    info.size = len(data)
    tar.addfile(info, BytesIO(data))


def executable(status: os.stat_result) -> bool:
    """Returns whether its owner may run the file; the rest of the mode depends on the umask of a checkout."""
    return bool(status.st_mode & 0o100)
