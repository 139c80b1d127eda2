"""The list of `check --live`, in words and in JSON."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from colonnade.cli.output.terminal_text import visible
from colonnade.model.readiness import Item
from colonnade.model.site import Site


def readiness_text(site: Site, items: Sequence[Item]) -> str:
    """Formats the checklist of `check --live`, with its verdict."""
    left = sum(bool(item.hint) for item in items)
    verdict = f"not ready to go live: {left} of {len(items)} to do" if left else "ready to go live"
    return "\n".join([*map(visible, _lines(items)), f"{site.name}: {verdict}"])


def _lines(items: Sequence[Item]) -> Iterator[str]:
    """Yields a line for each item of the checklist, and its hint if it is still to do."""
    for item in items:
        yield f"{'to do' if item.hint else 'ok':<6} {item.name:<12} {item.text}"
        if item.hint:
            yield f"{'':<19} try: {item.hint}"


def readiness_document(items: Sequence[Item]) -> list[dict[str, Any]]:
    """Returns the checklist of `check --live` as JSON data."""
    return [{"name": item.name, "ok": not item.hint, "text": item.text, "hint": item.hint} for item in items]
