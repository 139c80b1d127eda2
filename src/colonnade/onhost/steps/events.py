"""Keeps the beginning and the end of operators' commands, in the journal and in files of a limited size.

The journal alone would not do: on a busy server, the log of requests pushes everything else out within days.
"""

from __future__ import annotations

import json
import os
import syslog
import time
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cache
from typing import NotRequired

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.files import exclusive
from colonnade.onhost.lib.ssh_keys import operator_keys
from colonnade.onhost.steps.logins import Login, own_login

FOLDER = "/var/lib/colonnade-events"
TAG = "colonnade-command"
LARGEST = 2 << 20
"""Bytes of a file, or about 3,000 commands. The file before it is kept too."""
LONGEST_TEXT = 300
LOCK_SECONDS = 5


class Event(Login):
    """The client has sent `run`, `command`, `client`, `status` and `detail`. The server has added the other fields."""

    run: str
    at: float
    operator: str
    """The key's name in `[operators]`, if it has a name."""
    deploy_key: str
    """The app, if the key is a deploy key or a developer's key."""
    developer: NotRequired[str]
    """The developer's name. Empty or missing for other keys."""
    command: str
    client: str
    status: int | None
    """None at the command's beginning."""
    detail: str


def write_event(
    run: str, command: str, client: str, status: int | None, detail: str, deploy_key: str = "", developer: str = ""
) -> None:
    """Writes the event with the caller's login to syslog, and appends it to the file of events."""
    login = _own_login()
    event: Event = {
        "run": run,
        "at": round(time.time(), 3),
        **login,
        "operator": operator_keys(login["account"]).get(login["key"], ""),
        "deploy_key": deploy_key,
        "developer": developer,
        "command": _plain(command),
        "client": _plain(client),
        "status": status,
        "detail": _plain(detail),
    }
    syslog.openlog(TAG, facility=syslog.LOG_AUTHPRIV)
    syslog.syslog(syslog.LOG_NOTICE, journal_line(event))
    try:
        _append(f"{FOLDER}/{_file_name(event)}.jsonl", event)
    except OSError as error:
        raise Failed(f"{FOLDER} cannot be written: {error.strerror}") from None


def journal_line(event: Event) -> str:
    """Returns the event as pairs of name and value, which the receivers of logs parse as logfmt."""
    pairs = {"event": "begin" if event["status"] is None else "end", **event}
    shown = (pair for pair in pairs.items() if pair[0] != "at" and pair[1] not in ("", None))
    return " ".join(f"{name}={json.dumps(value, ensure_ascii=False)}" for name, value in shown)


def by_run(events: Iterable[Event]) -> list[list[Event]]:
    """Returns the records of each run of a command, oldest first."""
    runs: dict[tuple[str, str, str], list[Event]] = {}
    for event in sorted(events, key=lambda event: event["at"]):
        runs.setdefault((event["deploy_key"], event.get("developer", ""), event["run"]), []).append(event)
    return list(runs.values())


def read_events(since: float, most: int | None) -> list[Event]:
    """Returns the records of the last commands that were running at that time or later."""
    recent = [records for records in by_run(_stored_events()) if records[-1]["at"] >= since]
    return [event for records in recent[-most if most else 0 :] for event in records]


def _file_name(event: Event) -> str:
    """Returns a file for each developer and for each app's deploy keys, so that they push out nobody else's events."""
    if developer := event.get("developer"):
        return f"developer-{event['deploy_key']}-{developer}"
    return f"deploy-{event['deploy_key']}" if event["deploy_key"] else "operators"


@cache
def _own_login() -> Login:
    """Asks the journal once, so that the operator does not wait for it at the command's end."""
    return own_login()


def _plain(text: str) -> str:
    """Shortens the text, and replaces unprintable characters by spaces."""
    return "".join(letter if letter.isprintable() else " " for letter in text[:LONGEST_TEXT])


def _append(path: str, event: Event) -> None:
    """Appends the event to the file, which it rotates when it is full. A command's beginning is synced to disk."""
    os.makedirs(FOLDER, mode=0o700, exist_ok=True)
    # The line begins with the break: a full disk or a power cut may have cut off the line before.
    line = f"\n{json.dumps(event, separators=(',', ':'))}".encode()
    with exclusive(f"{path}.lock", LOCK_SECONDS):
        if os.path.exists(path) and os.path.getsize(path) + len(line) > LARGEST:
            os.replace(path, f"{path}.1")
        with open(path, "ab") as file:
            file.write(line)
            file.flush()
            # Nobody waits for a beginning. The operator does wait for the end.
            if event["status"] is None:
                os.fsync(file.fileno())


def _stored_events() -> Iterator[Event]:
    """Yields the events of all files, and skips broken lines."""
    for name in os.listdir(FOLDER) if os.path.isdir(FOLDER) else ():
        with open(f"{FOLDER}/{name}", "rb") as file:
            for line in file:
                with suppress(ValueError):
                    yield json.loads(line)
