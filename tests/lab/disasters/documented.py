"""Runs the commands of docs/disasters.md, so that the page cannot be wrong."""

from __future__ import annotations

import re
import shlex
from pathlib import Path

from tests.lab.sites import LabSite

PAGE = Path(__file__).parents[3] / "docs" / "disasters.md"


def documented(heading: str, **replacements: str) -> list[list[str]]:
    """The words of each command in that section, for the lab and without questions."""
    section = PAGE.read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    commands = [shlex.split(line, comments=True) for line in re.findall(r"^colonnade (.*)", section, re.M)]
    assert commands
    asking = ("apply", "recover", "restore")
    return [
        [*(replacements.get(word, word) for word in words), "-e", "lab", *(["--yes"] if words[0] in asking else [])]
        for words in commands
    ]


def run_documented(site: LabSite, heading: str, **replacements: str) -> str:
    """All that they print."""
    runs = [site.run(*words, timeout=900) for words in documented(heading, **replacements)]
    return "".join(done.stderr + done.stdout for done in runs)
