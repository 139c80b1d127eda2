"""With which words `colonnade events` lists a command."""

from __future__ import annotations

import getpass
import os
import re
import shlex
import socket
from collections.abc import Iterator, Sequence

from colonnade.cli.common.given_options import ALONE, WITH_VALUE
from colonnade.operations.commands import May, find_command

# All that an event shows of a command whose arguments can hold passwords.
HARMLESS_FLAGS = ("--admin", "--replica", "--beside", "--finish", "--detach")
HARMLESS_OPTIONS = ("--app", "--on", "--stop")
CI_ACTORS = ("GITHUB_ACTOR", "GITLAB_USER_LOGIN")


def event_text(words: Sequence[str]) -> str | None:
    """Return the command line as its event shows it, or None if the command is not recorded."""
    command, may = find_command(words)
    length = len(command.split())
    arguments = words[length:]
    if May.RECORD not in may or (command == "patch" and "--dry-run" in arguments):
        return None
    options = _without_common_options(arguments[: arguments.index("--")] if "--" in arguments else arguments)
    if May.HIDE_ARGUMENTS not in may:
        after_options = arguments[arguments.index("--") + 1 :] if "--" in arguments else ()
        return shlex.join([*words[:length], *options, *after_options])
    harmless, hidden = _split_harmless(options)
    hidden += arguments[arguments.index("--") + 1 :] if "--" in arguments else ()
    if command == "exec" and hidden and re.fullmatch(r"[\w./-]+", hidden[0]):
        harmless += ["--", hidden.pop(0)]
    return shlex.join([*words[:length], *harmless]) + (" …" if hidden else "")


def client_name() -> str:
    """Return who the client says that it is. In CI that is the person who has started the job."""
    user = next((os.environ[name] for name in CI_ACTORS if os.environ.get(name)), "") or getpass.getuser()
    return f"{user}@{socket.gethostname()}"


def _without_common_options(arguments: Sequence[str]) -> Iterator[str]:
    words = iter(arguments)
    for word in words:
        if word in WITH_VALUE:
            next(words, "")
        elif word not in ALONE and word.partition("=")[0] not in WITH_VALUE and word[:2] not in WITH_VALUE:
            yield word


def _split_harmless(words: Iterator[str]) -> tuple[list[str], list[str]]:
    harmless, hidden = list[str](), list[str]()
    for word in words:
        if word in HARMLESS_OPTIONS:
            harmless += [word, next(words, "")]
        elif word in HARMLESS_FLAGS or word.partition("=")[0] in HARMLESS_OPTIONS:
            harmless.append(word)
        else:
            hidden.append(word)
    return harmless, hidden
