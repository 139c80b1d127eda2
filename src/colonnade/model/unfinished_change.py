"""A change of an app that was interrupted."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class UnfinishedChange:
    """A deploy, rollback, restart or apply of an app, on which no command is at work any more."""

    app: str
    verb: str
    title: str
    command: str
    """It finishes the change."""
    servers: tuple[str, ...]

    def __str__(self) -> str:
        return f"{self.title} is unfinished: {self.command}"
