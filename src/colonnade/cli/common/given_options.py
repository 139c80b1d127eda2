"""The options that say which site is meant: accepted before the verb too, and repeated in the hints to the operator."""

from __future__ import annotations

import os
import shlex
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path

from colonnade.model.suggested_commands import IN_LAB, Completion
from colonnade.model.verbs import GROUPS

SITE = {"-e": "-e", "--environment": "-e", "-f": "-f", "--file": "-f"}
WITH_VALUE = (*SITE, "-o", "--output")
ALONE = ("-y", "--yes")
given: dict[str, str] = {}
"""Of this run: `-e` and `-f` with their values."""
NAME = "colonnade"


def verb_first(words: Sequence[str]) -> list[str]:
    """Moves common options behind the command: `-e lab status` becomes `status -e lab`."""
    options, rest = list[str](), list(words)
    while rest and (count := _length(rest[0])):
        options, rest = [*options, *rest[:count]], rest[count:]
    if not rest or rest[0].startswith("-"):
        return list(words)
    verbs = 2 if rest[0] in GROUPS and rest[1:] and not rest[1].startswith("-") else 1
    return [*rest[:verbs], *options, *rest[verbs:]]


def _length(word: str) -> int:
    """Returns how many words a common option takes, or 0 for any other word."""
    if word in WITH_VALUE:
        return 2
    joined = word.partition("=")[0] in WITH_VALUE if word.startswith("--") else word[:2] in WITH_VALUE
    return 1 if word in ALONE or joined else 0


def remember(words: Sequence[str]) -> None:
    """Stores the options that name the site, for the hints of this run. Words after `--` belong to another command."""
    given.clear()
    if words and words[0] in IN_LAB:
        given["-e"] = "lab"
    arguments = list(words[: words.index("--")] if "--" in words else words)
    for i, word in enumerate(arguments):
        name, _, value = word.partition("=") if word.startswith("--") else (word[:2], "", word[2:])
        if name in SITE:
            given[SITE[name]] = value or next(iter(arguments[i + 1 :]), "")


def completion() -> Completion:
    """Returns what lets suggested commands mean the site that this run is about."""
    return Completion(given, program_name())


def with_given_options(text: str) -> str:
    return completion().in_text(text)


def program_name() -> str:
    """Returns `colonnade`, or what the operator has typed in its place. Output for scripts has the plain name."""
    program = Path(sys.argv[0])
    if program.name != NAME or not sys.stdout.isatty():
        return NAME
    in_path = shutil.which(NAME)
    name = NAME if in_path and Path(in_path).resolve() == program.resolve() else shlex.quote(sys.argv[0])
    # Root has another key for secrets. A shell of root needs no sudo.
    run_by_sudo = Path(os.environ.get("SUDO_COMMAND", "").partition(" ")[0]).name
    return f"sudo {name}" if os.geteuid() == 0 and run_by_sudo in (NAME, "make") else name
