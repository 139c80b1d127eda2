"""Reads an app's lines for a developer. Journals and the access log have other apps' lines too, which stay here."""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Sequence
from contextlib import closing, suppress
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from colonnade.onhost.lib.answers import Document, Failed, answer
from colonnade.onhost.lib.entry_filter import LogFilter
from colonnade.onhost.lib.journal import APP_FIELD, journal_words
from colonnade.onhost.lib.log_reader import printed_lines
from colonnade.onhost.lib.unit_names import AppUnit, collection_unit, migration_unit, parse_unit
from colonnade.onhost.programs.deploy_keys.grant import LogsGrant
from colonnade.onhost.programs.deploy_keys.request_values import matching
from colonnade.onhost.steps.search_journal import search_journal

UNITS, REQUESTS, ACCESS, RECENT, QUERIES = "units", "requests", "access", "recent", "queries"
"""The logs: the app's units, the proxies' journal, nginx's file, a load balancer's memory, and the ended queries."""
TIME = r"@[0-9]{1,11}(\.[0-9]{1,9})?"
# The options that reach the log's reader, with the patterns of their values.
OPTIONS = {
    "--since": TIME,
    "--until": TIME,
    "--lines": "[0-9]{1,9}",
    "--after-cursor": "[0-9a-z=;:]{1,200}",
    "--follow": "",
    "--no-tail": "",
}
NAMESPACE = "_NAMESPACE"
"""The field in which journald notes the journal of a line. No program can set it."""


class LogRead(NamedTuple):
    """A reader's command, and what decides which of its lines the developer gets."""

    command: list[str]
    app: str
    source: str
    granted: LogsGrant
    text: str
    """That each message must have."""
    wanted: LogFilter | None = None
    """Unlike `text`, this keeps tracebacks whole."""


def checked_read(app: str, granted: LogsGrant, words: Sequence[str]) -> LogRead:
    """Returns the read for the words `SOURCE OPTION…`. Raises Failed for any other log, unit or option."""
    source, *arguments = words
    if source not in granted["readers"]:
        raise Failed(f"a developer cannot read the log {source!r:.80} of this server")
    options, units, text, wanted = [], [], "", LogFilter()
    for name, equals, value in (argument.partition("=") for argument in arguments):
        if name == "--grep":
            text = value
        elif name == "--unit" and source == UNITS:
            units.append(checked_pattern(app, value))
        elif name == "--text" and source == UNITS:
            wanted = replace(wanted, text=value)
        elif name == "--priority" and source == UNITS:
            wanted = replace(wanted, priority=int(matching("[0-7]", value, "a priority")))
        elif name == "--status" and source == UNITS:
            wanted = replace(wanted, statuses=(*wanted.statuses, matching("[0-9]{1,3}", value, "a status")))
        elif name in OPTIONS:
            options.append(name + equals + matching(OPTIONS[name], value, f"a value of {name}"))
        else:
            raise Failed(f"a developer cannot read logs with {name!r:.80}")
    if source == RECENT:
        return LogRead([*granted["readers"][source]], app, source, granted, text)
    if source == ACCESS:
        # Not the developer's text: together with --lines, it would show whether another app's lines have it.
        return LogRead([*granted["readers"][source], f'--grep="app":"{app}"', *options], app, source, granted, text)
    if source == UNITS and not units:
        raise Failed("expected a unit")
    # Only to save time, and never with --lines.
    is_search = re.fullmatch("[0-9A-Za-z-]+", text) and not any(word.startswith("--lines") for word in options)
    search = [f"--grep={text}"] if is_search else []
    reader = journal_words(units, NAMESPACE, APP_FIELD)
    return LogRead([*reader, *options, *search, *granted["readers"][source]], app, source, granted, text, wanted)


def checked_pattern(app: str, pattern: str) -> str:
    """Returns a unit's name or pattern if it begins like the app's units. `is_own_line` still judges each line."""
    beginnings = (AppUnit(app, instance="").stem, AppUnit(app, "*").stem.removesuffix("*"))
    is_whole_app = pattern == f"{AppUnit(app).stem}*"
    is_of_deploy = f"{pattern.removesuffix('.service')}.service" in (migration_unit(app), collection_unit(app))
    if not re.fullmatch(r"[\w@.*?-]{1,200}", pattern, re.ASCII) or not (
        pattern.startswith(beginnings) or is_whole_app or is_of_deploy
    ):
        raise Failed(f"{pattern!r:.80} is not a unit of {app}")
    return pattern


def is_own_unit(app: str, jobs: Sequence[str], unit: str) -> bool:
    """Returns whether the unit is the app's. The beginning of its name proves nothing: an app may be called `end`."""
    parts = parse_unit(unit)
    if unit in (migration_unit(app), collection_unit(app)):
        return True
    if parts.app != app:
        return False
    if parts.instance is not None:
        return bool(parts.number)
    return parts.name.removesuffix("-run") in jobs or bool(re.fullmatch("(exec|detached)-[0-9a-f]{6,8}", parts.name))


def is_own_line(read: LogRead, line: bytes) -> bool:
    """Returns whether a line of the reader is about the app, and has the text. A line that is not understood is not."""
    with suppress(ValueError, KeyError, TypeError, AttributeError):
        entry = {"MESSAGE": line.decode(errors="replace")} if read.source == RECENT else json.loads(line)
        message = entry["MESSAGE"]
        # journalctl prints a message with colours, or one that is not UTF-8, as a list of bytes.
        message = bytes(message).decode(errors="replace") if isinstance(message, list) else message
        return read.text in message and _is_about_app(read, entry, message)
    return False


def _is_about_app(read: LogRead, entry: Document, message: str) -> bool:
    if read.source == QUERIES:
        return bool(entry[APP_FIELD] == read.app)
    if read.source == UNITS:
        if NAMESPACE in entry:
            return bool(entry[NAMESPACE] == read.granted["journal"])
        # The server's own journal has what systemd and colonnade's programs say about a unit.
        return is_own_unit(read.app, read.granted["jobs"], entry.get("UNIT") or entry["_SYSTEMD_UNIT"])
    request = json.loads(message)
    # A local proxy names no app, and has a frontend for each.
    return bool(request["app"] == read.app if "app" in request else request["frontend"] == f"app-{read.app}")


def print_own_lines(read: LogRead) -> int:
    """Runs the reader and prints the app's lines, until the reader ends or the client has gone."""
    with suppress(BrokenPipeError):
        if wanted := read.wanted:
            is_own = partial(is_own_line, read)
            answer(partial(search_journal, read.command, wanted.text, wanted.priority, wanted.statuses, is_own))
            return 0
        with closing(printed_lines(read.command)) as batches:
            for lines in batches:
                sys.stdout.buffer.writelines(line + b"\n" for line in lines if is_own_line(read, line))
                sys.stdout.buffer.flush()
    return 0
