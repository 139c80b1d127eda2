"""Takes the files of an image out of a tar archive. The last image of each app stays in the cache."""

from __future__ import annotations

import hashlib
import json
import os
import shutil
import tarfile
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import IO, Any

from colonnade.build.archive import Member
from colonnade.build.cache import new_folder

MOUNTED = ("dev", "proc", "sys", "run", "tmp", "var/tmp")
"""On a server each program has its own there."""
DROPPED = ("var/log", "var/cache/apt", "var/cache/ldconfig", "var/cache/debconf", "var/lib/apt/lists")
"""Their files differ from build to build and serve no program: logs, and what package managers remember."""
ENGINES_OWN = (".dockerenv", "etc/hostname", "etc/mtab")
"""The engine puts them there, each another content."""
IN_USE = 3600
"""Seconds for which another deploy may still read an earlier image."""
INDEX = "index.json"


def image_files(cache: Path, app: str, image: str, archive: Callable[[], AbstractContextManager[IO[bytes]]]) -> Path:
    """Returns a folder with the image's files by their hash, and an index.

    `app` and `image` are names for the cache.
    """
    path = cache / f"image-{_digest(app)}-{_digest(image)}"
    if not path.is_dir():
        earlier = _earlier(path)
        with new_folder(path) as folder, archive() as stream:
            entries = [*_entries(stream, Store(folder, earlier))]
            (folder / INDEX).write_text(json.dumps(entries))
        _remove(earlier)
    os.utime(path)
    return path


def members(path: Path) -> dict[str, Member]:
    """Returns the files in a folder of `image_files`, by name."""
    return {name: _member(path, name, *entry) for name, *entry in json.loads((path / INDEX).read_text())}


def _member(path: Path, name: str, digest: str | None, executable: bool, target: str | None) -> Member:
    if target is not None:
        return Member(name, b"", target=target)
    return Member(name, path / digest, executable) if digest else Member(name, b"", folder=True)


@dataclass(frozen=True, slots=True)
class Store:
    """A folder of files named after their hash, which shares them with those of earlier images."""

    folder: Path
    earlier: tuple[Path, ...]

    def keep(self, data: bytes) -> str:
        """Stores the data under its digest, as a hard link if an earlier folder has it. Returns the digest."""
        digest = hashlib.sha256(data).hexdigest()
        path = self.folder / digest
        if path.exists():
            return digest
        for folder in self.earlier:
            with suppress(OSError):
                path.hardlink_to(folder / digest)
                return digest
        path.write_bytes(data)
        return digest


def _entries(stream: IO[bytes], store: Store) -> Iterator[list[Any]]:
    """Yields for each file its name, the hash of its content, whether it is executable, and the target of a link."""
    files = dict[str, list[Any]]()
    with tarfile.open(fileobj=stream, mode="r|") as tar:
        for info in tar:
            name = _name(info.name)
            if not name or name in ENGINES_OWN or _is_in(name, MOUNTED):
                continue
            if info.isdir():
                yield [name, None, False, None]
            elif info.issym():
                yield [name, None, False, info.linkname]
            elif info.islnk() and (same := files.get(_name(info.linkname))):
                yield [name, *same]
            elif info.isreg() and not _is_in(name, DROPPED) and (source := tar.extractfile(info)):
                data = source.read()
                digest = store.keep(_unchecked(data) if name.endswith(".pyc") else data)
                files[name] = [digest, bool(info.mode & 0o111), None]
                yield [name, *files[name]]


def _name(path: str) -> str:
    return "/".join(part for part in PurePosixPath(path).parts if part not in ("/", ".", ".."))


def _is_in(name: str, folders: tuple[str, ...]) -> bool:
    return any(name.startswith(f"{folder}/") for folder in folders)


def _unchecked(data: bytes) -> bytes:
    """Makes a compiled module valid whatever the time of its source is (PEP 552): files on servers have other times."""
    is_timed = data[4:8] == bytes(4)
    return data[:4] + b"\1\0\0\0" + bytes(8) + data[16:] if is_timed else data


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:16]


def _earlier(path: Path) -> tuple[Path, ...]:
    """Returns the folders of the same app's earlier images."""
    return tuple(path.parent.glob(f"{path.name.rpartition('-')[0]}-*"))


def _remove(earlier: tuple[Path, ...]) -> None:
    """Removes earlier images that are not in use: each takes hundreds of megabytes."""
    for path in earlier:
        with suppress(FileNotFoundError):
            if time.time() - path.stat().st_mtime > IN_USE:
                shutil.rmtree(path, ignore_errors=True)
