"""Reads docs/tutorial.md: the files of its app, its commands, and what the page says that they print."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise

from tests.docs.pages import BLOCK, ROOT

# The first block installs what the tests have already.
_, _APP, _MIGRATION, _REQUIREMENTS, *_BLOCKS = BLOCK.findall((ROOT / "docs/tutorial.md").read_text())
FILES = {"shop.py": _APP[1], "migrate.py": _MIGRATION[1], "requirements.txt": _REQUIREMENTS[1]}


@dataclass(frozen=True)
class Step:
    commands: str
    """Shell commands for the app's folder. They get no input."""
    shown: str = ""

    @property
    def status(self) -> int:
        """Without input `try` ends by itself, and the page lets it find a fault."""
        return 1 if self.commands == "colonnade try\n" else 0

    def missing_lines(self, printed: str) -> list[str]:
        """Returns the lines that the page shows, and that the commands have not printed."""
        printed = _without_details(printed)
        return [line for line in _without_details(self.shown).splitlines() if line.strip(" …") not in printed]


def steps() -> Iterator[Step]:
    for (language, block), (next_language, next_block) in pairwise([*_BLOCKS, ("", "")]):
        if language == "toml":
            yield Step(_commands_to_add_marked_lines(block))
        elif language == "sh":
            yield Step(block.removeprefix("cd shop\n"), "" if next_language else next_block)


def _commands_to_add_marked_lines(table: str) -> str:
    lines = re.findall(r"^.*# add this line$", table, re.MULTILINE)
    assert lines, "the page marks no line of this table"
    return "".join(shlex.join(["sed", "-i", rf"/^\[apps.web\]/a {line}", "colonnade.toml"]) + "\n" for line in lines)


def _without_details(text: str) -> str:
    """Replaces what differs between runs: the suffix of the site's name, release IDs, times and addresses."""
    text = re.sub(r"\bshop-\w+", "shop", text)
    return re.sub(r" +", " ", re.sub(r"\b[0-9a-f]{12}\b|\d+\.[\d.]*\d|\d+(?= m?s\b)", "N", text))
