"""Splits a shell command into its steps, and finds the programs that it starts."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from itertools import dropwhile
from typing import NamedTuple

TOKEN = re.compile(
    r"""(?P<comment>(?<!\S)\#.*)|\\.|'[^']*'|"(?>\\.|[^"\\])*+"|\$\([^()]*\)|`[^`]*`|[<>]&|&>"""
    r"|(?P<end>&&|\|\||[;&|\n])|."
)
BEFORE_PROGRAM = re.compile(r"(?s)exec|env|(?!PATH=)[A-Za-z_]\w*=.*")
PROGRAM = re.compile(r"[\w./+@-]+")
OF_SHELL = re.compile(
    r"\.|source|cd|eval|export|unset|set|alias|command|hash|trap|ulimit|umask|read|wait|exit|type"
    r"|if|for|while|until|case"
)
"""Words that the shell interprets itself. After such a word, it may find programs in another way."""


class Step(NamedTuple):
    text: str
    operator: str
    """What follows the step, such as `&&`. The last step has a line end."""


def steps_of(command: str) -> list[Step]:
    """Returns the simple commands of a list or a pipe, without comments."""
    steps, text = list[Step](), ""
    for token in TOKEN.finditer(f"{command}\n"):
        if token["end"]:
            steps.append(Step(text.strip(), token["end"]))
            text = ""
        elif not token["comment"]:
            text += token[0]
    return [step for step in steps if step.text]


def words_of(step: str) -> list[str]:
    """Returns a step's words without their quotes; none if a quote does not end."""
    try:
        return shlex.split(step)
    except ValueError:
        return []


def required_programs(command: str) -> Iterator[str]:
    """Yields the programs without which the command fails. Stops at the first step that only a shell can tell."""
    steps = steps_of(command)
    if any(step.operator != "&&" for step in steps[:-1]):
        return
    for step in steps:
        program = next(dropwhile(BEFORE_PROGRAM.fullmatch, words_of(step.text)), "")
        if not PROGRAM.fullmatch(program) or OF_SHELL.fullmatch(program) or re.match(r"env -", step.text):
            return
        yield program
