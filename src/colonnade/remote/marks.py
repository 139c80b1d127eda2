"""Writes and reads a mark of unfinished work on several servers. `onhost/steps/unfinished.py` has the steps."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.onhost.steps.unfinished import read_mark, write_mark
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet


async def set_mark(fleet: Fleet, path: str, text: str | None, problem: str, names: Iterable[str] | None = None) -> None:
    """Writes the mark on all or the named servers, or removes it for None. Raises UserError if one fails."""
    await fleet.run_or_raise(lambda remote: ask(remote, write_mark, path, text, problem), names)


async def marked_servers(fleet: Fleet, path: str, problem: str, names: Iterable[str]) -> dict[str, str]:
    """Returns the mark's text for each of these servers that has it. Raises UserError if one does not say."""
    texts = await fleet.run_or_raise(lambda remote: ask(remote, read_mark, path, problem), names)
    return {name: text for name, text in texts.items() if text is not None}
