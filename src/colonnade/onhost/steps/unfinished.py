"""Writes and reads the marks of unfinished work. A mark is a file that survives a power cut.

An operation on the site has a file with what it needs to go on. An app's folder has `deploy.json` for a deploy, and
an empty `unfinished-apply`, `unfinished-restart` or `unfinished-restart-PROCESS` until that has reached this server.
"""

from __future__ import annotations

import json
import os
from collections.abc import Mapping, Sequence
from contextlib import suppress
from glob import glob
from typing import IO, TypedDict

from colonnade.onhost.lib.answers import Document, Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import NEW, exclusive, flush, write_atomically
from colonnade.onhost.steps import lock, release_state
from colonnade.onhost.steps.content import progress_of, read_last_apply
from colonnade.onhost.steps.release_state import discard, one_at_a_time, root_of, text

PREFIX = "unfinished-"
ATTENDED: dict[str, IO[str]] = {}
"""The locks that this agent holds until its operator's connection ends."""


class AppMarks(TypedDict):
    is_attended: bool
    """A command is at work on the app."""
    intent: Document
    live_number: int
    """The number of the last change that went live."""
    changes: list[str]


class Marks(TypedDict):
    operations: list[tuple[str, str]]
    """The kind and the text of each mark."""
    holder: str
    """Who holds the site's lock here."""
    apps: dict[str, AppMarks]
    last_apply: tuple[int, bool]
    """The number of the last change of the spec that has begun here, and whether its apply has finished."""


def write_mark(path: str, text: str | None, problem: str) -> None:
    """Writes an operation's mark, or removes the mark for None. Raises Failed with `problem` if that fails.

    An empty mark needs no block of the disk.
    """
    try:
        if text is None:
            discard(path)
        else:
            write_atomically(path, text and f"{text}\n")
    except OSError as error:
        raise Failed(problem, str(error)) from error


def read_mark(path: str, problem: str) -> str | None:
    """Returns a mark's text, or None if there is no mark. Raises Failed with `problem` if it cannot be read."""
    try:
        with open(path, errors="replace") as file:
            return file.read().strip()
    except FileNotFoundError:
        return None
    except OSError as error:
        raise Failed(problem, str(error)) from error


def read_marks(kinds: Mapping[str, str], apps: Sequence[str], ending_leases: str = "") -> Marks:
    """Returns this server's marks. `kinds` has the kind of operation for each pattern of paths.

    First it ends the leases that match the pattern `ending_leases`, as their timers would.
    """
    for lease in sorted(glob(ending_leases)):
        run(["/bin/sh", lease], errors="replace")
    paths = ((path, kind) for pattern, kind in kinds.items() for path in sorted(glob(pattern)))
    return {
        "operations": [(kind, text(path)) for path, kind in paths if not path.endswith(NEW)],
        "holder": text(lock.PATH) if _is_locked(lock.PATH) else "",
        "apps": {app: _app_marks(app) for app in apps if os.path.isdir(root_of(app))},
        "last_apply": progress_of((read_last_apply() or {}).get("history", [])),
    }


def _app_marks(app: str) -> AppMarks:
    went_live = [line for line in text(f"{root_of(app)}/history.jsonl").splitlines() if '"result": "live"' in line]
    return {
        "is_attended": _is_locked(attendance_lock(app)),
        "intent": _document(text(f"{root_of(app)}/deploy.json")),
        "live_number": _document(went_live[-1]).get("number", 0) if went_live else 0,
        "changes": unfinished_changes(app),
    }


def _document(line: str) -> Document:
    """Returns nothing for a damaged line, which a deploy ignores too."""
    with suppress(ValueError):
        return dict(json.loads(line))
    return {}


def _is_locked(path: str) -> bool:
    """Asks the kernel. To try the lock would take it from a command that begins in this moment."""
    with suppress(FileNotFoundError):
        file = os.stat(path)
        return f" {os.major(file.st_dev):02x}:{os.minor(file.st_dev):02x}:{file.st_ino} " in text("/proc/locks")
    return False


def attendance_lock(app: str) -> str:
    """Returns the file that is locked while a command is at work on the app. Without that, a mark is a leftover."""
    return f"{release_state.LOCK}.{app}"


def attend(app: str) -> None:
    """Takes the lock that shows that a command is working on the app, unless another command has it."""
    # Another agent of the same command may hold it.
    with suppress(BlockingIOError):
        if (path := attendance_lock(app)) not in ATTENDED:
            ATTENDED[path] = exclusive(path, 0.1)


def is_attended(app: str) -> bool:
    """Returns whether a running command holds the app's attendance lock."""
    try:
        exclusive(attendance_lock(app), 0).close()
    except BlockingIOError:
        return True
    return False


@one_at_a_time()
def mark_unfinished(app: str, change: str) -> None:
    attend(app)
    # Not by a file beside it, which a power cut could leave as another mark.
    open(f"{root_of(app)}/{PREFIX}{change}", "w").close()
    flush(root_of(app))


@one_at_a_time()
def mark_finished(app: str, change: str) -> None:
    forget_changes(app, [change])


def unfinished_changes(app: str) -> list[str]:
    """Returns the names of the commands that are marked as unfinished for the app."""
    return sorted(name.removeprefix(PREFIX) for name in os.listdir(root_of(app)) if name.startswith(PREFIX))


def forget_changes(app: str, changes: list[str]) -> None:
    for change in changes:
        discard(f"{root_of(app)}/{PREFIX}{change}")
