"""The files of an image by their path, without the first /, and what a path means among links."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import PurePosixPath
from posixpath import normpath

from colonnade.build.archive import Member

MOST_LINKS = 40
"""As Linux has it."""


class ImageTree:
    def __init__(self, members: Mapping[str, Member]) -> None:
        self.members = dict(members)

    def put(self, member: Member) -> None:
        """Puts the member in place of whatever is at its path and below it."""
        for name in self.below(member.name):
            del self.members[name]
        self.members[member.name] = member

    def below(self, folder: str) -> list[str]:
        return [name for name in self.members if name == folder or name.startswith(f"{folder}/")]

    def resolve(self, path: str) -> str:
        """Returns where a path leads, through links of its folders and at its end."""
        for _ in range(MOST_LINKS):
            link = self._first_link(path)
            if link is None:
                return path
            target = str(self.members[link].target)
            path = _join(PurePosixPath(link).parent / target / path.removeprefix(link).lstrip("/"))
        return path

    def resolve_folder(self, path: str) -> str:
        """Follows the links in the path's folders, but not a link at its end."""
        parent, _, name = path.rpartition("/")
        return f"{self.resolve(parent)}/{name}".lstrip("/")

    def has_folder(self, path: str) -> bool:
        return any(self.members[name].folder or name != path for name in self.below(path))

    def in_order(self) -> tuple[Member, ...]:
        """Returns the members sorted, without folders that hold something and without what would be behind a link."""
        parents = {str(parent) for name in self.members for parent in PurePosixPath(name).parents}
        return tuple(
            member
            for name, member in sorted(self.members.items())
            if not (member.folder and name in parents) and not self._is_behind_link(name)
        )

    def _is_behind_link(self, name: str) -> bool:
        return self._first_link(name.rpartition("/")[0]) is not None

    def _first_link(self, path: str) -> str | None:
        return next((name for name in _prefixes(path) if (m := self.members.get(name)) and m.target is not None), None)


def _prefixes(path: str) -> Iterator[str]:
    """Yields `a`, `a/b` and `a/b/c` for `a/b/c`."""
    parts = path.split("/")
    yield from ("/".join(parts[: i + 1]) for i in range(len(parts)))


def _join(path: PurePosixPath) -> str:
    return normpath(f"/{path}").strip("/")
