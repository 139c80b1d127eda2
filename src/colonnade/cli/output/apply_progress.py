"""Progress of an apply: one live line for each server on a terminal, plain lines elsewhere; failures stay."""

from __future__ import annotations

import sys
from collections import Counter, defaultdict
from time import monotonic

from colonnade.cli.output import live_area
from colonnade.model.plan import Plan
from colonnade.model.progress import Progress, WaitLine, with_prefix
from colonnade.model.step_words import part_name
from colonnade.remote.waiting import Pace

LONGEST = 100


class ApplyProgress:
    """Counts the steps of each server; quiet about servers with nothing to do."""

    def __init__(self, plan: Plan) -> None:
        self._planned = Counter(change.server for change in plan.changes)
        self._done = Counter[str]()
        self._activities: dict[str, str] = {}
        self._parts: dict[str, str] = {}
        self._paces = defaultdict(Pace, {server: Pace() for server in self._planned})
        self._started = monotonic()
        self._is_live = live_area.is_available()

    def _step(self, server: str, text: str) -> None:
        """Counts a finished step of the server, and prints it where there is no terminal."""
        self._done[server] += 1
        self._activities.pop(server, None)
        self._print(f"{server}: {text[:LONGEST]}")

    def _activity(self, server: str, text: str) -> None:
        """Shows what a long step is doing. Without a terminal, each server gets a line now and then."""
        self._activities[server] = text
        if isinstance(text, WaitLine) or self._paces[server].is_due(text):
            self._print(with_prefix(f"{server}: ", text if isinstance(text, WaitLine) else text[:LONGEST]))

    def _begin(self, server: str, component: str) -> None:
        """Notes which part the server has begun, for its live line."""
        self._parts[server] = part_name(component)

    def _note(self, text: str) -> None:
        """Prints a remark, which stays above the live lines."""
        if self._is_live:
            live_area.print_progress(text)
        self._print(text)

    def _print(self, text: str) -> None:
        """Prints a line with the elapsed time, unless a terminal shows live lines."""
        if not self._is_live:
            live_area.print_progress(with_prefix(f"{monotonic() - self._started:6.1f} s  ", text))

    def _lines(self) -> list[str]:
        """Returns the live line of each server: its count of steps and what it is doing."""
        rows = []
        for server, planned in self._planned.items():
            done, activity = self._done[server], self._activities.get(server, "")
            activity = activity.now() if isinstance(activity, WaitLine) else activity
            if done < planned:
                activity = activity or self._parts.get(server, "")
            mark = "…" if done < planned or activity else "✓"
            # A switchover or a removal takes more steps than the plan has.
            rows.append((f" {mark} {server}", f"{done}/{max(done, planned)}", activity.partition("\n")[0]))
        return live_area.columns(rows)

    def __enter__(self) -> Progress:
        if self._is_live:
            live_area.show(self, self._lines)
        return Progress(self._step, self._activity, self._begin, self._note)

    def __exit__(self, *_: object) -> None:
        if self._is_live:
            live_area.remove(self)
            print("\n".join(self._lines()), file=sys.stderr, flush=True)
