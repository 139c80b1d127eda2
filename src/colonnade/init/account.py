"""What a project declares, and what became of each entry: used, left out or open."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from itertools import accumulate
from typing import Literal

from colonnade.init.declarations import Kind
from colonnade.init.questions import CONFIG_VARS, Question, Risk
from colonnade.model.plurals import first_few

State = Literal["used", "left out", "open"]
MOST_QUESTIONS = 5
LONGEST_NAMES = 60
"""Characters of the names in a question that several entries share."""


@dataclass(slots=True)
class Entry:
    """A declaration of the project, such as a variable or a process, with its fate."""

    kind: Kind
    name: str
    source: str
    """The file that declares it."""
    state: State = "left out"
    detail: str = ""
    """The spec's key if the entry is used, the reason if it is left out, and the question if it is open."""
    question: Question | None = None
    on_yes: Callable[[], object] | None = None
    """Changes the spec and decides on the entry. Without it, yes accepts that the entry is left out."""

    def use(self, key: str) -> None:
        self.state, self.detail, self.question = "used", key, None

    def leave_out(self, reason: str) -> None:
        self.state, self.detail, self.question = "left out", reason, None

    def ask(self, question: Question, on_yes: Callable[[], object] | None = None) -> None:
        self.state, self.question, self.on_yes = "open", question, on_yes
        self.detail = f"{question.text.replace('{name}', f'{self.name}{self.origin}', 1)}: {question.line}"

    def answer(self, yes: bool) -> None:
        """Records the operator's answer.

        The entry stays open if the operator declines and the spec has no safe alternative.
        """
        if yes and self.on_yes:
            self.on_yes()
        elif yes or (self.on_yes and self.risk != Risk.DATA_LOSS):
            self.leave_out("you chose so")

    @property
    def risk(self) -> Risk:
        return self.question.risk if self.question else Risk.REVIEW

    @property
    def is_dangerous(self) -> bool:
        return self.state == "open" and self.risk < Risk.FAILURE

    @property
    def origin(self) -> str:
        """Returns what follows the name in a report; empty if the name says where the entry is."""
        return "" if self.name == self.source or f"{self.source}:" in self.name else f" ({self.source})"

    def __str__(self) -> str:
        return printable(self.detail if self.question else f"{self.kind} {self.name}{self.origin}: {self.detail}")


@dataclass(slots=True)
class Account:
    entries: list[Entry] = field(default_factory=list)

    def declare(self, kind: Kind, name: str, source: str) -> Entry:
        self.entries.append(Entry(kind, name, source))
        return self.entries[-1]

    @property
    def unused(self) -> list[Entry]:
        """Returns the entries that are left out, without the variables that the source reads with a default."""
        left_out = [entry for entry in self.entries if entry.state == "left out"]
        return [entry for entry in left_out if not (entry.kind == "variable" and entry.source.endswith(".py"))]

    def used_for(self, key: str) -> list[Entry]:
        return [entry for entry in self.entries if (entry.state, entry.detail) == ("used", key)]

    @property
    def sources(self) -> dict[str, list[str]]:
        """Returns the files that each key came from."""
        sources = dict[str, list[str]]()
        for entry in (entry for entry in self.entries if entry.state == "used"):
            sources.setdefault(entry.detail, []).append(entry.source)
        return sources

    @property
    def questions(self) -> list[Entry]:
        """Returns the open entries, the worst first."""
        entries = (entry for entry in self.entries if entry.state == "open")
        # The host's variables may answer other questions.
        return sorted(entries, key=lambda entry: (entry.risk, entry.question is not CONFIG_VARS))

    @property
    def grouped_questions(self) -> list[list[Entry]]:
        """Returns the open entries, grouped by their question."""
        groups = dict[object, list[Entry]]()
        for entry in self.questions:
            groups.setdefault(entry.question and entry.question.text, []).append(entry)
        return list(groups.values())


def names_of(entries: Sequence[Entry]) -> str:
    """Returns the first names, and the number of the others. One entry has its source too."""
    names = list(dict.fromkeys(entry.name for entry in entries))
    if len(names) == 1:
        return f"{names[0]}{entries[0].origin}"
    count = max(1, sum(length <= LONGEST_NAMES for length in accumulate(len(name) + 2 for name in names)))
    return first_few(names, count)


def printable(text: str) -> str:
    """Returns the text on one line, without the control characters that a project's files may have."""
    return "".join(character if character.isprintable() else " " for character in text)
