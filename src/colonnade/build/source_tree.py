"""The files of a folder, as members of an archive; and what a module's name means among them."""

from __future__ import annotations

import errno
import os
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from difflib import get_close_matches
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from colonnade.build.archive import Member, executable
from colonnade.build.entry_point import missing_entry_point
from colonnade.build.ignore import deciding, ignored, is_environment, rules
from colonnade.build.own_files import is_own
from colonnade.build.private_files import has_private_name, is_private_file, is_private_on_disk, opened
from colonnade.errors import UserError
from colonnade.model.app import App

if TYPE_CHECKING:
    from colonnade.build.ignore import Rule

Skip = Callable[[str, bool], bool]
"""Whether a path is left out, given its name in the tree and whether it is a folder."""
Entry = os.DirEntry[str]


IN_MEMORY = 1 << 20
"""Bytes of a file that is read once. Of a larger one, such as a log, a release gets its first size."""
MOST_FILES = 200_000
"""A large Django project has 10,000."""


@dataclass(frozen=True, slots=True)
class Source:
    """An app's own files."""

    members: tuple[Member, ...]
    private: tuple[str, ...]
    """Files and folders that were left out because they look private."""


def read_source(root: Path, *excluded: str | None) -> Source:
    """Reads the app's folder without what `.colonnadeignore` names and, unless that file keeps them, without private
    files.

    Nothing below `excluded` is looked at, which may be large.
    """
    ignore_rules, private, members = rules(root), set[str](), []
    for name, entry in _files(root, _left_out(root, ignore_rules, excluded, private)):
        # An editor's backup may be gone since the folder was listed.
        with suppress(FileNotFoundError):
            member = None if entry.is_symlink() else _first_read(name, entry.path)
            content = member.content if member else Path(entry.path)
            if is_private_file(entry.path, content) and not deciding(ignore_rules, name, False):
                private.add(name)
            else:
                members.append(member or _link(root, Path(entry.path), name))
    return Source(tuple(members), tuple(sorted(private)))


def check_size(root: Path, *excluded: str | None) -> None:
    """Raises UserError if `read_source` would refuse the folder for its number of files."""
    _limited_folders(root, _left_out(root, rules(root), excluded, set()))


def _left_out(root: Path, ignore_rules: tuple[Rule, ...], excluded: tuple[str | None, ...], private: set[str]) -> Skip:
    """Returns the test for what a release lacks whatever its content. The test adds private names to `private`."""

    def skip(name: str, is_folder: bool) -> bool:
        if name in excluded:
            return True
        if rule := deciding(ignore_rules, name, is_folder):
            return bool(rule.include)
        if is_private := is_private_on_disk(root / name) if is_folder else has_private_name(name.rpartition("/")[2]):
            private.add(f"{name}/" if is_folder else name)
        return is_private

    return skip


def _first_read(name: str, path: str) -> Member:
    """Notes the file's content now. A release is one moment of the folder: what changes later is not in it."""
    with opened(path) as file:
        status = os.fstat(file.fileno())
        content = Path(path) if status.st_size > IN_MEMORY else file.read()
    return Member(name, content, executable(status), size=status.st_size)


def read(root: Path, ignore_rules: tuple[Rule, ...]) -> tuple[Member, ...]:
    """Returns every regular file and inner link under `root` that no rule leaves out, sorted."""
    members = []
    for name, entry in _files(root, partial(ignored, ignore_rules)):
        path = Path(entry.path)
        with suppress(FileNotFoundError):
            members.append(
                _link(root, path, name) if entry.is_symlink() else Member(name, path, executable(path.stat()))
            )
    return tuple(members)


def _files(root: Path, skip: Skip) -> list[tuple[str, Entry]]:
    """Returns the folder's files and links with their names, sorted. Raises if it is missing or has too many files."""
    if not root.is_dir():
        raise UserError(str(root), "there is no such folder", "set path in colonnade.toml to the app's folder")
    named = ((prefix + entry.name, entry) for prefix, files in _limited_folders(root, skip) for entry in files)
    usable = ((name, entry) for name, entry in named if entry.is_symlink() or entry.is_file())
    return sorted((name, entry) for name, entry in usable if not _is_skipped(name, entry, skip))


def _limited_folders(root: Path, skip: Skip) -> list[tuple[str, list[Entry]]]:
    """Returns what `_folders` yields. Refuses a folder with too many files, before any is read.

    A folder's first file stands for all in a rule such as `logs/*`.
    """
    counts, folders = Counter[str](), []
    for prefix, files in _folders(root, skip):
        folders.append((prefix, files))
        if files and not _is_skipped(prefix + files[0].name, files[0], skip):
            counts[prefix.partition("/")[0] or "."] += len(files)
        if counts.total() > MOST_FILES:
            hint = f"name what the app does not need in .colonnadeignore; most are in {counts.most_common(1)[0][0]}/"
            raise UserError(str(root), f"too many files: expected at most {MOST_FILES:,}", hint)
    return folders


def _folders(root: Path, skip: Skip) -> Iterator[tuple[str, list[Entry]]]:
    """Yields for each folder that is not left out the beginning of the names in it, and its files and links.

    An entry knows its type, and a name is joined as text: `stat` and `Path` would take most of a build's time.
    """
    waiting = [""]
    while waiting:
        prefix, files = waiting.pop(), []
        # As in os.walk, a folder that is gone or cannot be listed has no files.
        with suppress(OSError), os.scandir(root / prefix) as listing:
            files = list(listing)
        for entry in (entry for entry in files if entry.is_dir(follow_symlinks=False)):
            if not _is_skipped(prefix + entry.name, entry, skip):
                waiting.append(f"{prefix}{entry.name}/")
        yield prefix, [entry for entry in files if not entry.is_dir(follow_symlinks=False)]


def _is_skipped(name: str, entry: Entry, skip: Skip) -> bool:
    """Returns whether the path is left out. A virtual environment always is: its links would lead out of the tree."""
    is_folder = Path(entry).is_dir() if entry.is_symlink() else entry.is_dir()
    return is_own(entry.name) or (is_folder and is_environment(Path(entry))) or skip(name, is_folder)


def _link(root: Path, path: Path, name: str) -> Member:
    """Returns the link as a member. Raises for a link that loops, is absolute or leads out of `root`."""
    target = path.readlink()
    if _is_loop(path):
        hint = "remove the link, or name it in .colonnadeignore"
        raise UserError(str(path), f"a loop of links: it leads to {target}, and never to a file", hint)
    if target.is_absolute() or not path.resolve().is_relative_to(root.resolve()):
        raise UserError(
            str(path),
            f"a link that leads out of the app's folder, to {target}",
            "copy the file into the folder, or name the link in .colonnadeignore",
        )
    # The link's own text may lead through the folder's name, which is another on the servers.
    return Member(name, b"", target=os.path.relpath(path.resolve(), path.parent.resolve()))


def _is_loop(link: Path) -> bool:
    try:
        link.stat()
    except OSError as error:
        return error.errno == errno.ELOOP
    return False


def _check_name(app: App, entry: str, member: Member) -> None:
    """Raises if the module does not define the name that `entry` has after its colon."""
    module, _, name = entry.removesuffix("()").partition(":")
    defined = missing_entry_point(member.read(), name.partition(".")[0])
    if defined is not None:
        close = get_close_matches(name, defined, n=1, cutoff=0.4)
        hint = f'did you mean "{module}:{close[0]}"?' if close else f"name what the module defines: {module}:…"
        where = f"apps.{app.spec_name}.{'asgi' if app.asgi else 'wsgi'}"
        raise UserError(where, f'"{entry}": {member.name} defines no {name}', hint)


def entry_files(app: App) -> tuple[str, ...]:
    """Returns the files in which the module of `module:attribute` may be. An app that is a command has none."""
    module = (app.asgi or app.wsgi or "").partition(":")[0].replace(".", "/")
    return (f"{module}.py", f"{module}/__init__.py") if module else ()


def check_entry(app: App, members: tuple[Member, ...], installed: Path | None) -> None:
    """Refuses an app whose `module:attribute` is neither in its folder nor among its requirements."""
    entry = app.asgi or app.wsgi
    if entry is None:
        return
    files = entry_files(app)
    if existing := next((member for member in members if member.name in files), None):
        _check_name(app, entry, existing)
        return
    if installed is not None and any((installed / file).is_file() for file in files):
        return
    raise UserError(
        f"apps.{app.spec_name}.{'asgi' if app.asgi else 'wsgi'}",
        f'"{entry}" names no module: {app.path} holds neither {files[0]} nor {files[1]}',
        "write package.module:attribute as Python imports it from that folder",
    )
