"""The options that say which site is meant: accepted before the verb too, and repeated in the hints to the operator."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence

from colonnade.cli.common.verbs import GROUPS, VERBS

SITE = {"-e": "-e", "--environment": "-e", "-f": "-f", "--file": "-f"}
WITH_VALUE = (*SITE, "-o", "--output")
ALONE = ("-y", "--yes")
WITHOUT_SITE = ("explain", "init", "schema")
ALONE_VERBS = [verb for verb in VERBS if verb not in GROUPS]
COMMAND = re.compile(rf"\bcolonnade ((?:{'|'.join(GROUPS)}) [a-z-]+|{'|'.join(ALONE_VERBS)})(?![a-z-])(?! -[ef])")
given: dict[str, str] = {}
"""Of this run: `-e` and `-f` with their values."""


def verb_first(words: Sequence[str]) -> list[str]:
    """`-e lab status` as `status -e lab`."""
    options, rest = list[str](), list(words)
    while rest and (count := _length(rest[0])):
        options, rest = [*options, *rest[:count]], rest[count:]
    if not rest or rest[0].startswith("-"):
        return list(words)
    verbs = 2 if rest[0] in GROUPS and rest[1:] and not rest[1].startswith("-") else 1
    return [*rest[:verbs], *options, *rest[verbs:]]


def _length(word: str) -> int:
    """How many words a common option takes; 0 for everything else."""
    if word in WITH_VALUE:
        return 2
    joined = word.partition("=")[0] in WITH_VALUE if word.startswith("--") else word[:2] in WITH_VALUE
    return 1 if word in ALONE or joined else 0


def remember(words: Sequence[str]) -> None:
    """For the hints of this run. What comes after `--` belongs to another command."""
    given.clear()
    arguments = list(words[: words.index("--")] if "--" in words else words)
    for i, word in enumerate(arguments):
        name, _, value = word.partition("=") if word.startswith("--") else (word[:2], "", word[2:])
        if name in SITE:
            given[SITE[name]] = value or next(iter(arguments[i + 1 :]), "")


def with_given_options(text: str) -> str:
    """Commands in a message, so that they mean the site that this run is about."""
    return COMMAND.sub(_repeated, text) if given else text


def _repeated(match: re.Match[str]) -> str:
    verb = match[1].partition(" ")[0]
    names = () if verb in WITHOUT_SITE else ("-f",) if verb in ("lab", "try") else ("-e", "-f")
    words = [match[0], *(f"{name} {shlex.quote(given[name])}" for name in names if name in given)]
    return " ".join(words)
