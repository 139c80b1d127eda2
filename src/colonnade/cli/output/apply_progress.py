"""Progress of an apply: one live line for each server on a terminal, plain lines elsewhere; failures stay."""

from __future__ import annotations

import os
import sys
from functools import partial
from time import monotonic
from types import TracebackType

from rich.console import Console
from rich.live import Live
from rich.table import Table

from colonnade.cli.output.transfer_progress import EVERY
from colonnade.model.plan import Plan
from colonnade.model.progress import Progress


class ApplyProgress:
    """Counts the steps of each server; quiet about servers with nothing to do."""

    def __init__(self, plan: Plan) -> None:
        self._console = Console(stderr=True, highlight=False)
        self._total: dict[str, int] = {}
        for change in plan.changes:
            self._total[change.server] = self._total.get(change.server, 0) + 1
        self._done = dict.fromkeys(self._total, 0)
        self._last = dict.fromkeys(self._total, "")
        self._started = monotonic()
        self._next_activity: dict[str, float] = {}
        live = self._console.is_terminal and "CI" not in os.environ
        self._live = Live(self._table(), console=self._console, refresh_per_second=8) if live else None

    def _step(self, server: str, text: str) -> None:
        # A removal has more steps than the plan.
        self._done[server] = self._done.get(server, 0) + 1
        self._show(server, text, prints=True)

    def _activity(self, server: str, text: str) -> None:
        """What a long step is doing. Where lines stay, each server gets one now and then."""
        is_due = monotonic() >= self._next_activity.get(server, 0.0)
        if is_due:
            self._next_activity[server] = monotonic() + EVERY
        self._show(server, text, prints=is_due)

    def _show(self, server: str, text: str, *, prints: bool) -> None:
        self._last[server] = text[:100]
        if self._live:
            self._live.update(self._table())
        elif prints:
            print(f"{monotonic() - self._started:6.1f} s  {server}: {self._last[server]}", file=sys.stderr, flush=True)

    def _note(self, text: str) -> None:
        if self._live:
            self._console.print(text, markup=False)
        else:
            print(f"{monotonic() - self._started:6.1f} s  {text}", file=sys.stderr, flush=True)

    def _table(self) -> Table:
        table = Table.grid(padding=(0, 2))
        for server, total in self._total.items():
            done = self._done[server]
            mark = "✓" if done >= total else "…"
            table.add_row(f" {mark} {server}", f"{done}/{total}", "" if done >= total else self._last[server])
        return table

    def __enter__(self) -> Progress:
        if self._live:
            self._live.__enter__()
        return Progress(self._step, self._activity, partial(self._show, prints=False), self._note)

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if self._live:
            self._live.__exit__(kind, error, trace)
