"""What `.dockerignore` certainly excludes. It may be large or unreadable, so a build context does without it.

Whatever is in doubt is left to the engine.
"""

from __future__ import annotations

from dataclasses import dataclass
from fnmatch import fnmatchcase
from posixpath import normpath

FILE = ".dockerignore"
FILES = (FILE, ".containerignore")
ANY_FOLDERS = "**"


@dataclass(frozen=True, slots=True)
class Rule:
    parts: tuple[str, ...]
    """Unlike those of .gitignore, patterns count from the top."""
    is_exception: bool


def parse(text: str) -> tuple[Rule, ...]:
    lines = (line.strip() for line in text.split("\n") if not line.startswith("#"))
    return tuple(
        Rule(tuple(normpath(line.removeprefix("!").strip()).lstrip("/").split("/")), line.startswith("!"))
        for line in lines
        if line
    )


def excludes_all(rules: tuple[Rule, ...], path: tuple[str, ...]) -> bool:
    """Returns whether the path and everything below it is excluded. The last rule that matches decides."""
    for rule in reversed(rules):
        if rule.is_exception and _may_reach(rule.parts, path):
            return False
        if not rule.is_exception and _covers(rule.parts, path):
            return True
    return False


def _covers(pattern: tuple[str, ...], path: tuple[str, ...]) -> bool:
    """Returns whether the pattern matches the path or a folder above it."""
    if not pattern or not path:
        return not pattern
    if pattern[0] == ANY_FOLDERS:
        return _covers(pattern[1:], path) or _covers(pattern, path[1:])
    return _is_plain(pattern[0]) and fnmatchcase(path[0], pattern[0]) and _covers(pattern[1:], path[1:])


def _may_reach(pattern: tuple[str, ...], path: tuple[str, ...]) -> bool:
    """Returns whether the pattern may match the path, a folder above it, or anything below it."""
    for part, name in zip(pattern, path, strict=False):
        if not _is_plain(part):
            return True
        if not fnmatchcase(name, part):
            return False
    return True


def _is_plain(part: str) -> bool:
    """Returns whether Go and Python read this part of a pattern alike."""
    return not any(special in part for special in (ANY_FOLDERS, "[", "\\"))
