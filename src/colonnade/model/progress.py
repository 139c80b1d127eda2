"""How code that takes long reports what it is doing. Only `cli/` decides how that is shown."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

Log = Callable[[str], None]
"""Takes a line."""

Report = Callable[[str, str], None]
"""Takes a server's name and a line about it."""

TransferProgress = Callable[[str, int, int], None]
"""Takes a server's name, the bytes that it has, and the bytes that it is to get."""


def silent(*words: object) -> None:
    """A callback that shows nothing."""


def server_lines(log: Log, indent: str = "") -> Report:
    """Logs `db1: text`."""
    return lambda server, text: log(f"{indent}{server}: {text}")


@dataclass(frozen=True)
class Progress:
    """Of steps on several servers."""

    step: Report = silent
    """A step is done, or is worth a line that stays."""
    activity: Report = silent
    """What a long step is doing; it may come every second."""
    begin: Report = silent
    """The steps of a component begin."""
    note: Log = silent
    """A line that stays, and counts as no step."""
