"""What of a source tree is not shipped: built-in rules, then `.colonnadeignore`, the last match deciding.

What no rule names is shipped unless it is private (see `private_files`).
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING

from colonnade.errors import UserError
from colonnade.spec.user_text import lookalike, read_text

if TYPE_CHECKING:
    from pathspec.patterns.gitignore.spec import GitIgnoreSpecPattern

    Rule = GitIgnoreSpecPattern

FILE = ".colonnadeignore"
ALWAYS = (
    ".git",
    ".hg",
    ".svn",
    ".jj",
    ".venv/",
    "__pycache__/",
    "node_modules/",
    "*.pyc",
    ".mypy_cache/",
    ".pytest_cache/",
    ".ruff_cache/",
    FILE,
    "/colonnade*.toml",
)


def rules(root: Path) -> tuple[Rule, ...]:
    """Returns the rules for the tree at `root`."""
    path = root / FILE
    try:
        return parse((*ALWAYS, *(_lines(path) if path.is_file() else ())))
    except ValueError as error:
        raise UserError(str(path), str(error), "correct the line, or remove it") from error


def _lines(path: Path) -> list[str]:
    """Reads the lines of an ignore file.

    Refuses a pattern that only looks like a file's name, which would ship that file.
    """
    lines = read_text(path).split("\n")
    for number, line in enumerate(lines, 1):
        pattern = "" if line.startswith("#") else line.rstrip(" ")
        for column in (1, len(pattern)) if pattern else ():
            if character := lookalike(pattern[column - 1]):
                text = f"the pattern has {character[0]} at its {'beginning' if column == 1 else 'end'}"
                raise UserError(f"{path}:{number}:{column}", text, "delete it, or write ? if the file's name has it")
    return lines


def parse(lines: Iterable[str]) -> tuple[Rule, ...]:
    """Parses lines in the syntax of .gitignore."""
    # Here, not above: `check` reads no folder unless it has to, and pathspec takes long to load.
    from pathspec.patterns.gitignore.spec import GitIgnoreSpecPattern

    return tuple(rule for line in lines if (rule := GitIgnoreSpecPattern(line)).include is not None)


def deciding(rules: tuple[Rule, ...], path: str, is_folder: bool) -> Rule | None:
    """Returns the last rule that matches the path, which is relative to the tree with `/` between its parts."""
    name = f"{path}/" if is_folder else path
    for rule in reversed(rules):
        # Most rules match nothing of most names, which one search shows.
        if rule.regex and rule.regex.search(name) and _matches(rule.regex, name, is_folder):
            return rule
    return None


def ignored(rules: tuple[Rule, ...], path: str, is_folder: bool) -> bool:
    """Returns whether a rule leaves the path out."""
    rule = deciding(rules, path, is_folder)
    return rule is not None and bool(rule.include)


def _matches(pattern: re.Pattern[str], name: str, is_folder: bool) -> bool:
    """Returns whether the rule matches the path itself.

    pathspec's rules also match all that is below a folder: `!/src/` would keep `src/.git`.
    """
    return any(_is_whole(match, name, is_folder) for match in pattern.finditer(name))


def _is_whole(match: re.Match[str], name: str, is_folder: bool) -> bool:
    """Returns whether the match reaches the end of the name. `ps_d` is the slash after a folder that matches."""
    if match.groupdict().get("ps_d"):
        return match.end("ps_d") == len(name)
    # `a/**` is what is in the folder, and not the folder.
    return not is_folder or match.end() < len(name)


def is_environment(folder: Path) -> bool:
    """Returns whether the folder is a virtual environment, under any name. Another user's folder is none."""
    try:
        return (folder / "pyvenv.cfg").exists()
    except PermissionError:
        return False
