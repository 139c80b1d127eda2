"""The facts of a trial, each once, and what the trial has not seen."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass, field

from colonnade.trial.facts.fact import Fact

LOGIN, UPLOAD, TASK = "a login", "an upload", "a task in a queue of Valkey"
NEVER_SEEN = "pages that nobody opened, calls to other services, several servers, load"


@dataclass
class Entry:
    app: str
    fact: Fact
    round: int
    """The last round in which it happened."""
    sources: set[str]
    """The programs that have shown it since their last start. Empty if it has not happened again."""


@dataclass
class Report:
    on_fact: Callable[[Entry, bool], None]
    """Gets each new fact with True, and with False a fact that has come back unchanged after a restart."""
    round: int = 0
    entries: dict[tuple[str, str, str], Entry] = field(default_factory=dict)
    seen: set[str] = field(default_factory=set)
    """Of LOGIN, UPLOAD and TASK."""
    unfinished: set[str] = field(default_factory=set)
    """Programs that have not run, or not to their end, like `web: job cleanup`."""

    def add(self, app: str, source: str, fact: Fact) -> None:
        key = (app, fact.kind, fact.subject)
        is_new = key not in self.entries or self.entries[key].fact != fact
        entry = self.entries.setdefault(key, Entry(app, fact, self.round, set()))
        is_open, entry.round = bool(entry.sources), self.round
        entry.sources.add(source)
        if not is_open:
            entry.fact = fact
            self.on_fact(entry, is_new)

    def close(self, app: str | None, sources: Collection[str]) -> None:
        """Notes that these programs of an app, or of all apps, start anew: their facts must happen again to count."""
        for entry in self.entries.values():
            if app in (None, entry.app):
                entry.sources.difference_update(sources)

    @property
    def open(self) -> list[Entry]:
        """The facts that call for a change, and that have happened since their program's last start."""
        return [entry for entry in self.entries.values() if entry.sources and entry.fact.fix]

    @property
    def not_seen(self) -> list[str]:
        return [*(what for what in (LOGIN, UPLOAD, TASK) if what not in self.seen), *sorted(self.unfinished)]
