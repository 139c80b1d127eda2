"""Decides where each sequence goes on after its database was replaced or has lost commits. Pure."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from enum import Enum, auto

from colonnade.model.scripts import sql_script

READ_SEQUENCES = sql_script("operations/sequences", "read-sequences")
SET_SEQUENCES = sql_script("operations/sequences", "set-sequences")
# The fewest values that a sequence skips where nobody knows how far it had got.
GAP = 1_000_000
# A gap takes at most this part of the values that are left.
SHARE_OF_ROOM = 10
# PostgreSQL writes so many values into the WAL in advance, and skips them in a recovery.
LOGGED_AHEAD = 32


class Former(Enum):
    """What the values from before the change say about the IDs that were given out."""

    COMPLETE = auto()
    """They are the last values of the same database."""
    PARTIAL = auto()
    """Later values were lost with a server."""
    UNRELATED = auto()
    """They are the last values of the database that a dump replaces. The dump's own values are right too."""


@dataclass(frozen=True)
class Sequence:
    name: str
    last: int
    """The value before the next value."""
    increment: int = 1
    cache: int = 1
    lowest: int = 1
    highest: int = 2**63 - 1
    cycles: bool = False
    filled: int = 8
    """The bytes of the narrowest column that the sequence fills."""
    referring: int = 8
    """The same, with the foreign keys to those columns."""

    def steps_to(self, value: int) -> int:
        """Returns how many values come before the sequence passes this value. Negative if it has passed the value."""
        return (value - self.last) // self.increment

    def room(self, width: int) -> int:
        """Returns how many further values fit into the sequence, and into a column of so many bytes."""
        bound = 2 ** (8 * width - 1)
        return self.steps_to(min(self.highest, bound - 1) if self.increment > 0 else max(self.lowest, -bound))


@dataclass
class Targets:
    values: dict[str, int] = field(default_factory=dict)
    warnings: list[str] = field(default_factory=list)

    @property
    def as_json(self) -> str:
        """Returns the variable `sequences` of SET_SEQUENCES."""
        return json.dumps([{"name": name, "value": value, "is_called": True} for name, value in self.values.items()])


def parse_sequences(output: str) -> list[Sequence]:
    """Returns the sequences that READ_SEQUENCES has printed."""
    return [Sequence(**json.loads(line)) for line in output.split("\n") if line]


def last_values(sequences: Iterable[Sequence]) -> dict[str, int]:
    return {sequence.name: sequence.last for sequence in sequences}


def choose_targets(sequences: Iterable[Sequence], former: Mapping[str, int], knowledge: Former) -> Targets:
    """Returns the new last value of each sequence that must advance."""
    targets = Targets()
    for sequence in sequences:
        last = former.get(sequence.name)
        steps = max(0, sequence.steps_to(last)) if last is not None else 0
        if steps > max(0, sequence.room(sequence.filled)):
            targets.warnings.append(f"the sequence {sequence.name} goes back too, since {last} is beyond its range")
            continue
        if knowledge is Former.PARTIAL or (knowledge is Former.COMPLETE and not _continues(sequence, last)):
            steps += _gap(sequence, steps)
        if steps:
            targets.values[sequence.name] = sequence.last + steps * sequence.increment
    return targets


def _continues(sequence: Sequence, last: int | None) -> bool:
    """Returns False if the sequence was dropped, renamed or restarted later: `last` then says nothing about it."""
    return last is not None and sequence.steps_to(last) >= -(LOGGED_AHEAD + sequence.cache)


def _gap(sequence: Sequence, steps: int) -> int:
    """Returns how many values to skip after `steps`: GAP or as many as were used so far, if the columns have room."""
    if sequence.cycles:
        return 0
    # A foreign key that the values have outgrown already limits nothing.
    room = next((room for width in (sequence.referring, sequence.filled) if (room := sequence.room(width)) > steps), 0)
    used = abs(sequence.last // sequence.increment)
    return max(0, min(max(GAP, used), (room - steps) // SHARE_OF_ROOM))
