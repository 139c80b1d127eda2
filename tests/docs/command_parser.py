"""Parses a command line of colonnade without running it."""

import re
import shlex
from functools import cache

import typer
from typer._click import Command
from typer._click.exceptions import BadParameter, MissingParameter, UsageError
from typer.core import TyperGroup

from colonnade.cli.common.given_options import verb_first
from colonnade.cli.common.habits import follow_as_option
from colonnade.cli.main import build
from colonnade.errors import UserError
from colonnade.model.verbs import VERBS
from colonnade.spec.tables.schema import explain

# NAME, … or on|off
PLACEHOLDER = re.compile(r"\b[A-Z_]{3,}\b|…|\w\|\w")
# A command ends where the shell's syntax continues.
SHELL = re.compile(r"\s+(?:#|\||&&|2?>|<)|[;)]\s|[;)]$")


@cache
def root() -> Command:
    return typer.main.get_command(build(VERBS))


@cache
def complaint(line: str) -> str | None:
    """What is wrong with a line that begins with `colonnade`, or None. A command's name alone needs no arguments."""
    try:
        words = follow_as_option(verb_first(shlex.split(without_shell(line))[1:]))
    except ValueError as error:
        return str(error)
    command = root()
    while words and isinstance(command, TyperGroup) and not words[0].startswith("-"):
        name, *words = words
        if PLACEHOLDER.fullmatch(name):
            return None
        if name not in command.commands:
            return f"no such command: {name}"
        command = command.commands[name]
    return _argument_complaint(command, words)


def without_shell(line: str) -> str:
    unquoted = re.sub(r"""'[^']*'|"[^"]*\"""", lambda quoted: "x" * len(quoted[0]), line)
    end = SHELL.search(unquoted)
    return line[: end.start()] if end else line


def _argument_complaint(command: Command, words: list[str]) -> str | None:
    if not words or words in (["--help"], ["--version"], ["--install-completion"]):
        return None
    has_placeholder = any(PLACEHOLDER.search(word) for word in words)
    try:
        context = command.make_context("colonnade", list(words))
        if command.name == "explain" and not has_placeholder and not context.params["limits"]:
            explain(context.params["key"])
    except MissingParameter as error:
        return error.format_message()
    except BadParameter as error:
        return None if has_placeholder else error.format_message()
    except (UsageError, UserError) as error:
        return str(error)
    return None
