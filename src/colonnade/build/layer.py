"""A part of a release that changes by itself, named after its content: the app's tree, its packages, static files."""

from __future__ import annotations

import hashlib
import json
from collections import defaultdict
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Any, cast
from zlib import crc32

from colonnade.build import archive
from colonnade.build.archive import Member, digest, stamp
from colonnade.errors import UserError
from colonnade.onhost.steps.layers import FOLDER, Entry

GROUPS = 256
"""Of a layer's entries. One of 30,000 files takes 20 kB, and the names of all groups take 5 kB."""


@dataclass(frozen=True, slots=True)
class Part:
    """A member as it was when the layer was made; servers refuse a file that has changed since."""

    member: Member
    key: str
    """Of its content, mode and time: files that share it may be one file on a server."""
    size: int
    time: int

    @property
    def is_file(self) -> bool:
        return self.member.target is None and not self.member.folder

    def read(self) -> bytes:
        """Returns the content that the servers expect under this key."""
        data = self.member.read()
        if not self.key.startswith(digest(data)):
            hint = "deploy again, or name it in .colonnadeignore if the app does not need it"
            raise UserError(str(self.member.content), "changed while the release was built; nothing was changed", hint)
        return data


@dataclass(frozen=True)
class Layer:
    kind: str
    """The folder it is in a release: app, site, python or static; root for the files of an image."""
    name: str
    parts: tuple[Part, ...] = field(repr=False)
    python: str = ""
    machine: str = ""
    """App servers that it is for, by their Python and their processor; empty for all."""

    def fits(self, python: str, machine: str) -> bool:
        return self.python in ("", python) and self.machine in ("", machine)

    @property
    def members(self) -> tuple[Member, ...]:
        return tuple(part.member for part in self.parts)

    @property
    def sizes(self) -> dict[str, int]:
        """Returns the size of each file in bytes, by its key. Other parts are left out."""
        return {part.key: part.size for part in self.parts if part.is_file}

    @property
    def entries(self) -> list[list[Any]]:
        """Returns what the servers need to create each part: path, key, executable, time, target of a link."""
        return [[p.member.name, p.key, p.member.executable, p.time, p.member.target] for p in self.parts]

    @cached_property
    def groups(self) -> dict[str, list[Entry]]:
        """Returns the entries with their sizes, in groups named after their content.

        A changed file changes only one group.
        """
        groups = defaultdict[int, list[Entry]](list)
        for entry, part in zip(self.entries, self.parts, strict=True):
            groups[crc32(entry[0].encode(errors="surrogateescape")) % GROUPS].append(cast(Entry, (*entry, part.size)))
        return {hashlib.sha256(json.dumps(group).encode()).hexdigest()[:16]: group for group in groups.values()}

    def pack(self, path: Path, keys: Collection[str]) -> Path:
        """Writes an archive of the files with these keys, each once and named after its key."""
        parts = {part.key: part for part in self.parts if part.is_file}
        return archive.write(path, (Member(key, parts[key].read(), mtime=0) for key in sorted(keys)))


def layer(
    kind: str, members: Iterable[Member], python: str = "", machine: str = "", *, own: str | None = None
) -> Layer:
    """Makes a layer. `own` is the version of the app's own Python: servers keep bytecode for one version in a layer."""
    parts = tuple(_part(member) for member in sorted(members, key=lambda member: member.name))
    text = json.dumps([(part.member.name, part.key, part.member.target) for part in parts]) + (own or "")
    return Layer(kind, hashlib.sha256(text.encode()).hexdigest()[:16], parts, python, machine)


def layer_from_entries(
    kind: str, name: str, entries: Iterable[list[Any]], folder: Path, python: str = "", machine: str = ""
) -> Layer:
    """Makes a layer from its `Layer.entries`, and a folder whose files are named after their keys."""
    return Layer(kind, name, tuple(_stored_part(folder, *entry) for entry in entries), python, machine)


def _stored_part(folder: Path, name: str, key: str, executable: bool, time: int, target: str | None) -> Part:
    if target is not None:
        return Part(Member(name, b"", executable, target), key, 0, time)
    if key == FOLDER:
        return Part(Member(name, b"", folder=True), key, 0, time)
    path = folder / key
    return Part(Member(name, path, executable, mtime=time), key, path.stat().st_size, time)


def _part(member: Member) -> Part:
    """Reads the member, and returns it with its key: the content's digest, plus mode and time where they are set."""
    if member.folder:
        return Part(member, FOLDER, 0, 0)
    content = digest(data := member.read())
    mode = "x" if member.executable else ""
    own_time = "" if member.mtime is None else f".{member.mtime}"
    time = stamp(content) if member.mtime is None else member.mtime
    return Part(member, content + mode + own_time, len(data), time)
