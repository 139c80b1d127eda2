"""The options that say which site is meant: accepted before the verb too, and repeated in the hints to the operator."""

from __future__ import annotations

import html
import re
import shlex
from collections.abc import Sequence

from colonnade.cli.common.program_name import program_name
from colonnade.cli.common.verbs import GROUPS, VERBS

SITE = {"-e": "-e", "--environment": "-e", "-f": "-f", "--file": "-f"}
WITH_VALUE = (*SITE, "-o", "--output")
ALONE = ("-y", "--yes")
WITHOUT_SITE = ("explain", "init", "schema")
ALONE_VERBS = [verb for verb in VERBS if verb not in GROUPS]
IN_LAB = ("lab", "try")
"""These verbs have no `-e`, and always mean the lab."""
VERB = rf"(?:{'|'.join(GROUPS)}) [a-z-]+|{'|'.join(ALONE_VERBS)}"
# A command with a path or with sudo is complete already.
COMMAND = re.compile(rf"(?<!/)(?<!sudo )\bcolonnade (?P<verb>{VERB})(?![a-z-])(?=(?P<options>(?: -[ef] \S+)*))")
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
    if words and words[0] in IN_LAB:
        given["-e"] = "lab"
    arguments = list(words[: words.index("--")] if "--" in words else words)
    for i, word in enumerate(arguments):
        name, _, value = word.partition("=") if word.startswith("--") else (word[:2], "", word[2:])
        if name in SITE:
            given[SITE[name]] = value or next(iter(arguments[i + 1 :]), "")


def with_given_options(text: str) -> str:
    """Commands in a message, so that they mean the site that this run is about."""
    return COMMAND.sub(_repeated, text)


def with_given_options_in_html(markup: str) -> str:
    """Lets the commands on a page mean the site that this run is about."""
    return COMMAND.sub(lambda match: html.escape(_repeated(match)), markup)


def _repeated(match: re.Match[str]) -> str:
    verb = match["verb"].partition(" ")[0]
    options = [f"{name} {shlex.quote(given[name])}" for name in _lacking(verb, match["options"]) if name in given]
    return " ".join([program_name(), match["verb"], *options])


def _lacking(verb: str, options: str) -> tuple[str, ...]:
    """Returns the options that a suggested command takes from this run. A command with `-f` names its site itself."""
    if verb in WITHOUT_SITE or " -f " in options:
        return ()
    return ("-f",) if verb in IN_LAB or options else ("-e", "-f")
