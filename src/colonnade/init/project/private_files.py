"""Hides the files that git ignores, and `.env`, from the readers of `init`: the spec is meant to be committed."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from pathlib import Path

from colonnade.build import ignore
from colonnade.errors import UserError
from colonnade.spec import user_text

LIST_IGNORED = ("ls-files", "--others", "--ignored", "--exclude-standard", "--directory", "-z")
SECONDS = 30


class PrivateFiles:
    """The private files of one project."""

    def __init__(self, root: Path) -> None:
        self.root = root.resolve()
        self.hidden = set[str]()
        """The files that a reader has asked for, by their paths from the root."""
        self._listed_by_git = _ask_git(self.root)
        self._rules = dict[Path, tuple["ignore.Rule", ...]]()
        self._ignored = dict[Path, bool]()

    def has(self, path: Path) -> bool:
        """Returns whether the path is private, or is a link to a private path."""
        places = (Path(os.path.realpath(path.parent), path.name), Path(os.path.realpath(path)))
        return any((place.name == ".env" or self._is_ignored(place)) for place in places)

    def _is_ignored(self, path: Path) -> bool:
        if path == self.root or not path.is_relative_to(self.root):
            return False
        if path not in self._ignored:
            self._ignored[path] = self._is_ignored(path.parent) or self._is_named(path)
        return self._ignored[path]

    def _is_named(self, path: Path) -> bool:
        """Returns whether git lists the path. Without a repository, the nearest .gitignore that matches decides."""
        if self._listed_by_git is not None:
            return path in self._listed_by_git
        is_folder = os.path.isdir(path)  # noqa: PTH112 - also for a name that is too long
        for folder in path.parents[: len(path.parts) - len(self.root.parts)]:
            if folder not in self._rules:
                self._rules[folder] = _read_rules(folder / ".gitignore")
            if rule := ignore.deciding(self._rules[folder], path.relative_to(folder).as_posix(), is_folder):
                return bool(rule.include)
        return False


def _ask_git(root: Path) -> set[Path] | None:
    """Returns what git ignores; None without git, outside a repository, or if a repository ignores the whole root."""
    # A repository's configuration can name a program as its fsmonitor.
    command = ("git", "-c", "core.fsmonitor=false", *LIST_IGNORED)
    try:
        done = subprocess.run(
            command, cwd=root, stdin=subprocess.DEVNULL, capture_output=True, check=True, timeout=SECONDS
        )
    except (OSError, subprocess.SubprocessError):
        return None
    paths = {root / os.fsdecode(name) for name in done.stdout.split(b"\0") if name}
    return None if root in paths else paths


def _read_rules(file: Path) -> tuple[ignore.Rule, ...]:
    """Parses a .gitignore. It skips a malformed line, as git does."""
    rules = list["ignore.Rule"]()
    with suppress(OSError, UserError):
        for line in user_text.read_text(file, errors="replace").split("\n"):
            with suppress(ValueError):
                rules += ignore.parse([line])
    return tuple(rules)


_current = ContextVar[PrivateFiles | None]("private files", default=None)


@contextmanager
def hiding_private_files(root: Path) -> Iterator[PrivateFiles]:
    """Makes the project's private files look empty to all readers in this block."""
    files = PrivateFiles(root)
    token = _current.set(files)
    try:
        yield files
    finally:
        _current.reset(token)


def is_private(path: Path) -> bool:
    files = _current.get()
    return files is not None and files.has(path)


def hide(path: Path) -> bool:
    """Returns whether a file must not be read, and notes such a file for the account."""
    files = _current.get()
    if files is None or not files.has(path):
        return False
    files.hidden.add(os.path.relpath(Path(os.path.realpath(path.parent), path.name), files.root))
    return True
