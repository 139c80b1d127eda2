"""What an app keeps of its behaviour before 0.4 on this server: docs/design/releases.md#older-defaults."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.onhost.steps.release_state import root_of, text

# What a unit adds to the file of its exits, after an exit with 0 and after any other end.
CLEAN, FAILED = ".", "x"
IN_MEMORY = ("TemporaryFileSystem=/tmp:", "TemporaryFileSystem=/var/tmp:", "PrivateTmp=")


def exits_path(app: str, unit: str) -> str:
    return f"{root_of(app)}/processes/{unit}.exits"


def failed_exits(app: str, unit: str, restarts: int) -> int:
    """Returns how often a process that may exit has failed. A restart that it has not noted counts as a failure."""
    exits = text(exits_path(app, unit))
    return exits.count(FAILED) + max(0, restarts - len(exits))


def with_var_tmp_on_disk(properties: Iterable[str]) -> tuple[str, ...]:
    """Changes the properties of a command's unit, which come from the spec alone, to those of the app's workers."""
    return (*(line for line in properties if not line.startswith(IN_MEMORY)), "PrivateTmp=true")
