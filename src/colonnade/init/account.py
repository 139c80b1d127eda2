"""What a project declares, and what became of each entry: used, left out or open."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from typing import Literal

Kind = Literal[
    "file", "service", "process", "variable", "volume", "port", "build step", "database", "extension", "setting"
]
State = Literal["used", "left out", "open"]
UNREAD = "init does not read it. Does the app need it?"


class Risk(IntEnum):
    """What a wrong answer costs, the worst first."""

    DATA_LOSS = 1
    DESTRUCTIVE = 2
    EXPOSURE = 3
    FAILURE = 4
    REVIEW = 5

    @property
    def label(self) -> str:
        return self.name.lower().replace("_", " ")


@dataclass(slots=True)
class Entry:
    """It is open until a rule decides on it, so nothing is dropped by omission."""

    kind: Kind
    name: str
    source: str
    """The file that declares it."""
    state: State = "open"
    detail: str = UNREAD
    """By state: the key, the reason or the question."""
    risk: Risk = Risk.REVIEW
    on_yes: Callable[[], object] | None = None
    """Changes the spec and decides on the entry. Without it, yes accepts that the entry is left out."""
    command: str = ""
    """Of a process."""

    def use(self, key: str) -> None:
        self.state, self.detail = "used", key

    def leave_out(self, reason: str) -> None:
        self.state, self.detail = "left out", reason

    def ask(self, question: str, risk: Risk = Risk.REVIEW, on_yes: Callable[[], object] | None = None) -> None:
        self.state, self.detail, self.risk, self.on_yes = "open", question, risk, on_yes

    def answer(self, yes: bool) -> None:
        """Record the operator's answer.

        The entry stays open if the operator declines and the spec has no safe alternative.
        """
        if yes and self.on_yes:
            self.on_yes()
        elif yes or (self.on_yes and self.risk != Risk.DATA_LOSS):
            self.leave_out("you chose so")

    @property
    def is_dangerous(self) -> bool:
        return self.state == "open" and self.risk < Risk.FAILURE

    @property
    def origin(self) -> str:
        """Return what follows the name in a report; empty if the name says where the entry is."""
        return "" if self.name == self.source or f"{self.source}:" in self.name else f" ({self.source})"

    def __str__(self) -> str:
        subject = f"{self.kind} {self.name}{self.origin}" if self.origin else self.name
        return " ".join(f"{subject}: {self.detail}".split())


@dataclass(slots=True)
class Account:
    entries: list[Entry] = field(default_factory=list)

    def declare(self, kind: Kind, name: str, source: str) -> Entry:
        self.entries.append(Entry(kind, name, source))
        return self.entries[-1]

    def declare_keys(self, keys: Iterable[str], source: str, reasons: Mapping[str, str], prefix: str = "") -> None:
        """Declare the keys of a file that no rule has read. Keys without a reason to leave them out stay open."""
        for key in keys:
            entry = self.declare("setting", f"{prefix}{key}", source)
            if key in reasons:
                entry.leave_out(reasons[key])

    def used_for(self, key: str) -> list[Entry]:
        return [entry for entry in self.entries if (entry.state, entry.detail) == ("used", key)]

    @property
    def sources(self) -> dict[str, list[str]]:
        """Return the files that each key came from."""
        sources = dict[str, list[str]]()
        for entry in (entry for entry in self.entries if entry.state == "used"):
            sources.setdefault(entry.detail, []).append(entry.source)
        return sources

    @property
    def questions(self) -> list[Entry]:
        """Return the open entries, the worst first."""
        return sorted((entry for entry in self.entries if entry.state == "open"), key=lambda entry: entry.risk)

    @property
    def grouped_questions(self) -> list[list[Entry]]:
        """Group the entries that have the same question. Each dangerous entry needs its own answer."""
        groups = dict[object, list[Entry]]()
        for entry in self.questions:
            groups.setdefault(id(entry) if entry.is_dangerous else (entry.risk, entry.detail), []).append(entry)
        return list(groups.values())


def question_text(group: Sequence[Entry], most: int | None = None) -> str:
    """Return a group's question, with the names of the first `most` entries, or of all."""
    if len(group) == 1:
        return str(group[0])
    by_source = dict[str, dict[str, None]]()
    for entry in group[:most]:
        by_source.setdefault(entry.origin, {})[entry.name] = None
    names = ", ".join(f"{', '.join(names)}{source}" for source, names in by_source.items())
    more = f" and {len(group) - most} more in the spec" if most and group[most:] else ""
    return " ".join(f"each of {names}{more}: {group[0].detail}".split())
