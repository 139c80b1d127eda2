"""Finds earlier releases, rollbacks and irreversible migrations in an app's history. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any


def previous(history: Iterable[Mapping[str, Any]], live: str, kept: Iterable[str]) -> str | None:
    """Returns the kept release that was live last before the live release."""
    other_releases = set(kept) - {live}
    return next((name for name in latest_first(history) if name in other_releases), None)


def rollback_from(history: Iterable[Mapping[str, Any]], release: str) -> Mapping[str, Any] | None:
    """Returns the line of the rollback that left the release, unless the release has been live again since."""
    live = [line for line in history if line["result"] == "live"]
    for line in live[::-1]:
        if line["release"] == release:
            return None
        if line.get("verb") == "rollback" and line.get("from") == release:
            return line
    return None


def last_live(history: Iterable[Mapping[str, Any]], kept: Iterable[str]) -> list[str]:
    """Sorts the kept releases by when they were live, the latest first. Releases that never were live come last."""
    releases = list(kept)
    ranked = [name for name in latest_first(history) if name in releases]
    return [*ranked, *(name for name in releases if name not in ranked)]


def irreversible_since(history: Iterable[Mapping[str, Any]], release: str) -> list[str]:
    """Returns the releases whose migration said that there is no way back, since this release was last live."""
    releases: list[str] = []
    for line in reversed(tuple(history)):
        if line["release"] == release and line["result"] == "live":
            break
        if line.get("irreversible"):
            releases.append(str(line["release"]))
    return list(dict.fromkeys(releases))


def latest_first(history: Iterable[Mapping[str, Any]]) -> Iterator[str]:
    lines = reversed(tuple(history))
    return iter(dict.fromkeys(str(line["release"]) for line in lines if line["result"] == "live"))
