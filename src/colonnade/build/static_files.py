"""The static files of an app, as nginx serves them: the same relative tree, text also compressed beforehand."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import Path, PurePosixPath

from colonnade.build.archive import Member, compress, digest, stamp
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.bundled_files import keeps_bundled_files, kept_names

TEXT = re.compile(r"\.(css|csv|html?|ico|js|json|map|md|mjs|otf|svg|ttf|txt|wasm|webmanifest|xml)$", re.IGNORECASE)


def collect(app: App, root: Path, tree: Iterable[Member]) -> tuple[Member, ...]:
    """Returns the files of the app's static folder, named from there. Without that folder, those of a bundler."""
    if app.static is None:
        return bundled(app, tree)
    where, folder = f"apps.{app.spec_name}.static", PurePosixPath(app.static).as_posix()
    if not (root / folder).is_dir():
        raise UserError(where, f"{app.path / folder} is not a folder", "make it, leave static out, or set collect")
    members = tuple(_within(root, _followed(root, folder), tuple(tree)))
    if not members:
        raise UserError(
            where, f"no file to serve in {app.path / folder}", "check that .colonnadeignore does not exclude them"
        )
    return members


def bundled(app: App, tree: Iterable[Member]) -> tuple[Member, ...]:
    """Returns the scripts and stylesheets that a bundler has written into the release, named as nginx seeks them."""
    if not keeps_bundled_files(app):
        return ()
    regular = {member.name: member for member in tree if not member.folder and member.target is None}
    copies: dict[str, list[Member]] = {}
    for path, name in kept_names(regular).items():
        copies.setdefault(name, []).append(regular[path])
    # A name that different files have is no hash of their content, so the app must serve them.
    return tuple(
        Member(name, first.content, size=first.size)
        for name, (first, *others) in sorted(copies.items())
        if all(other.read() == first.read() for other in others)
    )


def files(app: App, path: Path, tree: Iterable[Member]) -> tuple[Member, ...]:
    """Returns the files that `collect` has made. Raises UserError if it made none."""
    members = tuple(_within(path, "files", tuple(tree)))
    if not members:
        raise UserError(
            f"apps.{app.spec_name}.collect", f"it collected no file: {app.collect}", "remove both collect and static"
        )
    return members


def served(members: tuple[Member, ...]) -> tuple[Member, ...]:
    """Returns the files for nginx: each text gets its `.gz` beside it, where that is smaller (gzip_static)."""
    return (*members, *_variants(members))


def _followed(root: Path, folder: str) -> str:
    """Returns where the folder's files are in the tree: the folder may be a link, as `static -> dist`."""
    target = (root / folder).resolve()
    return target.relative_to(root.resolve()).as_posix() if target.is_relative_to(root.resolve()) else folder


def _within(root: Path, folder: str, tree: tuple[Member, ...]) -> Iterator[Member]:
    """Yields the folder's files, and for links the content of their target, which may be outside the folder."""
    for member in _below(folder, tree):
        name = member.name.removeprefix(f"{folder}/")
        if (root / member.name).is_file():
            yield _named(name, member, root)
        elif member.target and not f"{member.name}/".startswith(f"{_followed(root, member.name)}/"):
            target = _followed(root, member.name)
            for inner in _below(target, tree):
                if (root / inner.name).is_file():
                    yield _named(f"{name}/{inner.name.removeprefix(f'{target}/')}", inner, root)


def _below(folder: str, tree: tuple[Member, ...]) -> Iterator[Member]:
    return (member for member in tree if member.name.startswith(f"{folder}/"))


def _named(name: str, member: Member, root: Path) -> Member:
    return Member(name, member.content if member.target is None else root / member.name, size=member.size)


def _variants(members: tuple[Member, ...]) -> Iterator[Member]:
    """Yields the `.gz` of each text with the original's time, so that both answer with one Last-Modified."""
    names = {member.name for member in members}
    for member in members:
        if TEXT.search(member.name):
            data = member.read()
            packed = compress(data)
            if len(packed) < len(data) and f"{member.name}.gz" not in names:
                yield Member(f"{member.name}.gz", packed, mtime=stamp(digest(data)))
