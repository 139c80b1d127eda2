"""Merges two copies of a secrets file part by part. Reads and writes no file."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime

from colonnade.spec.secrets.contents import Change, Contents
from colonnade.spec.secrets.history import ABSENT, GENERATED, OPERATOR, caught_up, digests, newer, recorded


class Copy:
    """A copy of the file, and what its history says about each part."""

    def __init__(self, contents: Contents) -> None:
        self.contents = caught_up(contents)
        self.digests = digests(contents)
        self.changes = {change.id: change for change in self.contents.history}

    def digest(self, part: str) -> str:
        """Returns the digest of a part in this copy, or ABSENT."""
        return self.digests.get(part, ABSENT)

    def last_change(self, part: str) -> Change:
        """Return the change that set or removed a part. A part without a stamp has been absent from the beginning."""
        stamp = self.contents.stamps.get(part)
        return self.changes[stamp.change] if stamp else self.contents.history[0]

    def has(self, change: Change) -> bool:
        """Returns whether this copy's history has the change."""
        return change.id in self.changes

    def describe(self, part: str) -> str:
        """Says whether this copy has the part set or removed, by whom and when."""
        change, is_set = self.last_change(part), part in self.digests
        if change.at is None:
            return "set" if is_set else "not set"
        return f"{'set' if is_set else 'removed'} by {change.by} on {change.at:%Y-%m-%d %H:%M} UTC"


@dataclass(frozen=True)
class Choices:
    """The parts for which the operator has chosen a copy. A choice counts only in a conflict."""

    keep: Collection[str] = ()
    take: Collection[str] = ()


class ConflictError(Exception):
    """Both copies have changed the same parts. `conflicts` describes each part in our copy and in theirs."""

    def __init__(self, conflicts: Mapping[str, tuple[str, str]]) -> None:
        super().__init__(", ".join(conflicts))
        self.conflicts = conflicts


def merge(contents: Contents, other: Contents, choices: Choices, by: str, now: datetime) -> Contents:
    """Return contents with the changes of both copies. Raises ConflictError."""
    ours, theirs = Copy(contents), Copy(other)
    if ours.has(theirs.contents.history[-1]):
        return contents
    if theirs.has(ours.contents.history[-1]):
        return other
    parts = sorted({*ours.contents.stamps, *theirs.contents.stamps})
    sources = {part: source for part in parts if (source := _newer_copy(part, ours, theirs))}
    chosen = dict.fromkeys(choices.keep, ours) | dict.fromkeys(choices.take, theirs)
    conflicts = [part for part in parts if part not in sources]
    if undecided := [part for part in conflicts if part not in chosen]:
        raise ConflictError({part: (ours.describe(part), theirs.describe(part)) for part in undecided})
    sources |= {part: chosen[part] for part in conflicts}
    merged = _combined(sources).model_copy(update={"revision": max(contents.revision, other.revision)})
    # After a conflict of the generated secrets the result descends from the chosen copy alone. So servers refuse a
    # wrong choice, which would bring revoked passwords back.
    if GENERATED not in conflicts:
        stamps = {part: copy.contents.stamps[part] for part, copy in sources.items() if part in copy.contents.stamps}
        history = tuple((ours.changes | theirs.changes).values())
        merged = merged.model_copy(update={"history": history, "stamps": stamps})
    return recorded(ours.contents, newer(merged), by, now)


def _newer_copy(part: str, ours: Copy, theirs: Copy) -> Copy | None:
    """Return the copy whose state of a part replaces the other copy's, or None for a conflict."""
    for copy, other in ((ours, theirs), (theirs, ours)):
        if copy.has(other.last_change(part)) and not other.has(copy.last_change(part)):
            return copy
    return ours if ours.digest(part) == theirs.digest(part) else None


def _combined(sources: Mapping[str, Copy]) -> Contents:
    """Builds the merged contents, with each part from the copy that was chosen for it."""
    present = {part: copy.contents for part, copy in sources.items() if part in copy.digests}
    values = {part: contents.values[part] for part, contents in present.items() if part in contents.values}
    keys = {part.removeprefix(OPERATOR): contents for part, contents in present.items() if part.startswith(OPERATOR)}
    operators = {key: contents.operators[key] for key, contents in keys.items()}
    return present[GENERATED].model_copy(update={"values": values, "operators": operators})


def differences(before: Contents, after: Contents) -> Iterator[str]:
    """Yield a line for each part that differs, without its value."""
    old, new, names = digests(before), digests(after), before.operators | after.operators
    for part in sorted({*old, *new}):
        if old.get(part) != new.get(part):
            key = part.removeprefix(OPERATOR)
            name = f"operator {names[key] or key}" if part.startswith(OPERATOR) else part
            if part not in new:
                yield f"{name}: removed"
            else:
                yield f"{name}: {'changed' if part in old else 'added'}"


def exposed_values(copies: Collection[Contents], merged: Contents) -> Iterator[tuple[str, str]]:
    """Yield each merged value that only one copy has, with each removed operator who can open that copy."""
    for name, value in merged.values.items():
        holders = [copy for copy in copies if copy.values.get(name) == value]
        if len(holders) < len(copies):
            readers = {key: operator for copy in holders for key, operator in copy.operators.items()}
            yield from ((name, operator or key) for key, operator in readers.items() if key not in merged.operators)
