"""What is wrong with a spec: collected, put in the order of the file, and raised as one error."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable
from dataclasses import dataclass
from difflib import get_close_matches

from colonnade.errors import UserError
from colonnade.spec.toml.positions import Keys, Place, Positions

# Enough to repair a spec in one go; a misspelt table of a thousand servers need not fill the screen.
SHOWN = 10


@dataclass(frozen=True, slots=True)
class Problem:
    """One thing wrong: the way to it, what was expected, what to try."""

    keys: Keys
    text: str
    hint: str = ""
    at_key: bool = False
    """Points at the key instead of the value."""

    def place(self, positions: Positions) -> Place:
        """Returns the problem's place in the spec's files."""
        return positions.key(self.keys) if self.at_key else positions.value(self.keys)

    def error(self, positions: Positions, detail: str = "") -> UserError:
        """Returns the problem as a UserError, with its file, line and key."""
        keys = self.keys if self.at_key else positions.stated(self.keys)
        label = dotted(keys)
        text = f"{label}: {self.text}" if label else self.text
        return UserError(str(self.place(positions)), text, self.hint, detail=detail)


def fail_on(problems: Iterable[Problem], positions: Positions) -> None:
    """Raises a UserError of the first problem, the others in its detail; returns when there is none."""
    ordered = sorted(problems, key=lambda problem: _order(problem.place(positions)))
    if not ordered:
        return
    first, *others = ordered
    lines = [str(problem.error(positions)) for problem in others[: SHOWN - 1]]
    hidden = [f"and {len(ordered) - SHOWN} more"] if len(ordered) > SHOWN else []
    raise first.error(positions, "\n".join(lines + hidden))


def _order(position: Place) -> tuple[str, int, int]:
    """Returns the sort key of a place in the spec's files."""
    return position.file, position.line, position.column


def dotted(keys: Keys) -> str:
    """Joins keys as TOML writes them, such as `apps.web.health`. Indexes into lists are left out."""
    return ".".join(_quote_key(key) for key in keys if isinstance(key, str))


def _quote_key(key: str) -> str:
    return key if re.fullmatch(r"[A-Za-z0-9_-]+", key) else json.dumps(key, ensure_ascii=False)


def nearest(name: str, names_known: Iterable[str]) -> str:
    """Returns a hint for a wrong name: `did you mean "health"?`, or the names to choose from."""
    names = sorted(names_known)
    if close := get_close_matches(name, names, n=1):
        return f'did you mean "{close[0]}"?'
    return f"one of {', '.join(names)}" if names else ""
