"""Designs as folders to review. One example is complete: each text once, under the names of the servers that have it.
Of the others there is only what differs from it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from difflib import SequenceMatcher, unified_diff
from functools import cache
from hashlib import sha256
from pathlib import Path

from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.model.design import Design, ServerDesign
from colonnade.model.resources import ARCHIVES, Archive, Directory, File, Package, Resource, Task, Unit, User
from colonnade.model.sources import ROOT
from tests.sites import GOLDEN, NAMES, design_of, designed, example, with_options

COMMAND = ".venv/bin/python scripts/golden"
COMPLETE = "guestbook"
# The example `trio` with consistent reads. Only its differences from `trio` are stored.
CONSISTENT = "consistent-reads"
STORED = (*NAMES, CONSISTENT)
# A longer difference is harder to read than the whole file.
LONGEST_DIFFERENCE = 100
# What a component has beside the texts of files: packages, users, owners and modes, units, tasks.
RESOURCES = "/resources"
# Named by all servers it would be the longest name of all.
EVERYWHERE = "all"
DIGEST = re.compile(r"-[0-9a-f]{16}\.zip")


def golden_design(name: str) -> Design:
    if name != CONSISTENT:
        return designed(name)
    trio = example("trio")
    return design_of(with_options(trio, trio.option(PatroniOptions).model_copy(update={"reads": "consistent"})))


def rendered(example: str) -> dict[str, str]:
    """`app1+app2/etc/hosts`: text, of every file but keys and certificates."""
    design = golden_design(example)
    having: dict[tuple[str, str], list[str]] = {}
    for name, server in design.servers.items():
        for path, text in _texts(server):
            having.setdefault((path, text), []).append(name)
    return {f"{_folder(design, names)}{path}": text for (path, text), names in having.items()}


def reviewed(example: str) -> dict[str, str]:
    """What is stored: the whole of the complete example, and of another one its differences."""
    files = rendered(example)
    if example == COMPLETE:
        return files
    complete: dict[str, list[str]] = {}
    for path, text in rendered("trio" if example == CONSISTENT else COMPLETE).items():
        complete.setdefault(_on_server(path), []).append(text)
    return dict(
        _compared(path, text, complete.get(_on_server(path), []))
        for path, text in files.items()
        if text not in complete.get(_on_server(path), [])
    )


def _on_server(path: str) -> str:
    return path.partition("/")[2]


def _compared(path: str, text: str, others: list[str]) -> tuple[str, str]:
    """Returns the shortest difference to a file of the same path, or the whole text."""
    if not others:
        return path, text
    lines = min((list(_difference(other.splitlines(), text.splitlines())) for other in others), key=len)
    return (path, text) if len(lines) > LONGEST_DIFFERENCE else (f"{path}.diff", "\n".join(lines) + "\n")


def _difference(complete: list[str], text: list[str]) -> Iterator[str]:
    """Lines that the text has instead; those that it lacks, where it has none instead. Without line numbers, which
    would change with every edit."""
    for action, old, old_end, new, new_end in SequenceMatcher(None, complete, text, autojunk=False).get_opcodes():
        if action != "equal":
            yield "@@"
            yield from (f"+{line}" for line in text[new:new_end])
            yield from (f"-{line}" for line in complete[old:old_end] if new == new_end)


def stored(example: str) -> dict[str, str]:
    folder = GOLDEN / example
    return {str(path.relative_to(folder)): path.read_text() for path in folder.rglob("*") if path.is_file()}


def write(example: str) -> None:
    """Makes the stored files the rendered ones."""
    files = reviewed(example)
    for path, text in files.items():
        file = GOLDEN / example / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
    for path in stored(example).keys() - files.keys():
        (GOLDEN / example / path).unlink()
    _drop_empty_folders(GOLDEN / example)


def difference(stored: Mapping[str, str], rendered: Mapping[str, str]) -> str:
    """A unified diff over both folders; empty when they are equal."""
    lines: list[str] = []
    for path in sorted(stored.keys() | rendered.keys()):
        before, after = stored.get(path), rendered.get(path)
        old, new = (before or "").splitlines(), (after or "").splitlines()
        names = (path if before is not None else "not there", path if after is not None else "not there")
        lines += unified_diff(old, new, *names, n=1, lineterm="")
        if before != after and old == new:
            lines.append(f"{path}: there and not there, or another end of line")
    return "\n".join(lines)


def _texts(server: ServerDesign) -> Iterator[tuple[str, str]]:
    for component, resources in server.components:
        if lines := [line for resource in resources for line in _words(resource)]:
            yield f"{RESOURCES}/{component}.txt", DIGEST.sub("-DIGEST.zip", "".join(f"{line}\n" for line in lines))
    for _, file in server.all(File):
        if "-----BEGIN " not in file.content and not is_program(file):
            yield file.path, _digest(file.content) if file.path.endswith(".lua") else file.content


def _digest(text: str) -> str:
    """Returns a line that changes with the text. Lua is reviewed in its template, and runs in tests/lua."""
    return f"sha256 {sha256(text.encode()).hexdigest()}\n"


def is_program(file: File) -> bool:
    """Whether the file is a copy of the source or a launcher, which `resources/` lists."""
    return isinstance(file, Archive) or ARCHIVES in file.content or file.content in _sources()


@cache
def _sources() -> set[str]:
    return {path.read_text() for path in (ROOT / "colonnade").rglob("*") if path.suffix in (".py", ".sh", ".sql")}


def _folder(design: Design, names: list[str]) -> str:
    return EVERYWHERE if len(names) == len(design.servers) else "+".join(names)


def _words(resource: Resource) -> Iterator[str]:
    match resource:
        case Package(name):
            yield f"package {name}"
        case User(name, home, groups):
            yield f"user {' '.join((name, home, *groups))}"
        case Directory(path, owner, group, mode):
            yield f"directory {path} {owner}:{group} {mode:o}"
        case File():
            marks = _marks(secret=resource.secret, early=resource.early)
            yield f"file {resource.path} {resource.owner}:{resource.group} {resource.mode:o}{marks}"
            yield from [f"  prepared by {resource.prepare}"] if resource.prepare else []
            yield from [f"  checked by {resource.check}"] if resource.check else []
        case Unit():
            yield f"unit {resource.name}{_marks(stopped=not resource.running, conditional=resource.conditional)}"
            yield from (f"  restarted by {path}" for path in resource.restart_on)
            yield from (f"  reloaded by {path}" for path in resource.reload_on)
            yield from [f"  ready within {resource.ready_within} s: {resource.ready}"] if resource.ready else []
        case Task():
            yield f"task {resource.name}: {' '.join((resource.command, *resource.on))}"


def _marks(**marks: bool) -> str:
    return "".join(f" {word}" for word, holds in marks.items() if holds)


def _drop_empty_folders(folder: Path) -> None:
    for path in sorted((path for path in folder.rglob("*") if path.is_dir()), reverse=True):
        if not any(path.iterdir()):
            path.rmdir()
