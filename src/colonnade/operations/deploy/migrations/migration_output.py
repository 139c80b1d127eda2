"""Makes lines for the operator of what a running migration prints."""

from __future__ import annotations

import re
from dataclasses import dataclass

from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.steps.migrate import MOST_OUTPUT, MigrationState

ESCAPES = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")


@dataclass
class MigrationOutput:
    shown: int = 0
    """Bytes of the migration's log that have arrived."""
    _unfinished: str = ""

    @property
    def last_line(self) -> str:
        """Returns the line that has no end yet, such as Django's `Applying shop.0002_price...`."""
        return _visible(self._unfinished).strip()[:80]

    def new_lines(self, answer: MigrationState) -> list[str]:
        """Returns the lines that this answer completes."""
        if not (output := answer.get("output")):
            return []
        self.shown, text = output["end"], self._unfinished + output["text"]
        if output["left_out"]:
            text = f"{self._unfinished}\n… {format_size(output['left_out'])} left out\n{output['text']}"
        *lines, rest = (text if answer["running"] else f"{text}\n").split("\n")
        self._unfinished = rest[-MOST_OUTPUT:]
        return [line for line in map(_visible, lines) if line]


def _visible(line: str) -> str:
    """Returns what a terminal would leave of the line, without what would steer a terminal."""
    redrawn = ESCAPES.sub("", line).rstrip().rpartition("\r")[2]
    return "".join(filter(str.isprintable, redrawn.expandtabs()))
