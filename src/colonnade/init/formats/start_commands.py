"""Looks at what each worker runs when it starts. It only asks, and changes no command."""

from __future__ import annotations

import re
from collections.abc import Iterator

from colonnade.init import questions
from colonnade.init.declarations import Declaration, Doubt, Key

DESTRUCTIVE = re.compile(
    r"(?i)(?<![a-z])(?:seed(?:s|er)?|reset|flush(?:all|db)?|drop(?:db)?|truncate|wipe|purge|destroy|fresh|loaddata"
    r"|fixtures?|restore|db:setup|schema:load|db push|migrate[: ](?:dev|refresh|rollback|down))(?![a-z])"
)
MIGRATION = re.compile(r"migrat|alembic upgrade|db upgrade|db:prepare")
GUNICORN_TIMEOUT = re.compile(r"gunicorn(?=.*(?:--timeout| -t)[ =](?:\$\{\w+:-)?(\d{1,9}))(.*)")
HEARTBEAT = re.compile(r" -k\b|worker.class|threads")
"""With these options, gunicorn's timeout limits a worker's silence and not a request."""
SITE_TIMEOUT, LONGEST_TIMEOUT = 60, 3600


def review_start(name: str, source: str, script: str, replacing_key: str = "command") -> Iterator[Declaration]:
    """Yields questions about steps that may delete data or that migrate, and the time limit of a request.

    `script` is the command with the text of its scripts. The spec's `replacing_key` would replace the command.
    """
    if step := next(filter(DESTRUCTIVE.search, script.splitlines()), None):
        value = "COMMAND" if replacing_key == "command" else ""
        yield Doubt("process", name, source, questions.destructive_start(step.strip(), replacing_key, value))
    if MIGRATION.search(script) or re.search(r" --(install|upgrade)\b.*&&", script):
        yield Doubt("build step", f"migration of {name}", source, questions.MIGRATES_AT_START)
    if match := GUNICORN_TIMEOUT.search(script.replace("\\\n", " ")):
        yield from read_timeout(int(match[1]), source, is_heartbeat=bool(HEARTBEAT.search(match[2])))


def read_timeout(seconds: int, source: str, *, is_heartbeat: bool) -> Iterator[Declaration]:
    """Yields gunicorn's timeout as the site's, which would otherwise end a long request. 0 means no limit."""
    if not (is_heartbeat and 0 < seconds < SITE_TIMEOUT):
        limit = min(seconds or LONGEST_TIMEOUT, LONGEST_TIMEOUT)
        yield Key("setting", f"gunicorn's timeout of {seconds} s", source, "timeout", limit)
