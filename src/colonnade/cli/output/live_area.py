"""The last lines of a terminal, which are redrawn while something takes long. Other output scrolls above them."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from threading import RLock
from typing import TYPE_CHECKING

from colonnade.cli.output.terminal_text import visible_lines
from colonnade.model.progress import Log, WaitLine, silent

if TYPE_CHECKING:
    from rich.live import Live
    from rich.text import Text

Lines = Callable[[], Sequence[str]]
"""Returns the lines to draw at this moment."""

on_line: Log = silent
"""Gets each line of progress that is printed."""
_blocks: dict[object, Lines] = {}
_live: Live | None = None
_is_hidden = False
# Waits report from threads of their own.
_lock = RLock()


def is_available() -> bool:
    """Returns whether standard error is a terminal that can redraw lines. A CI job's terminal keeps all it gets."""
    return sys.stderr.isatty() and "CI" not in os.environ and os.environ.get("TERM") not in ("dumb", "unknown")


def print_progress(line: str) -> None:
    """Prints the line to standard error. In a terminal, a line about a wait is redrawn until the wait ends."""
    if isinstance(line, WaitLine) and is_available():
        line.state.on_end = partial(remove, line.state)
        show(line.state, lambda: line.now().splitlines()[:1])
    else:
        on_line(line)
        print_plain(line)


def print_plain(line: str) -> None:
    """Prints a line that stays. One write, so that the lines of two threads do not mix."""
    sys.stderr.write(f"{visible_lines(line)}\n")
    sys.stderr.flush()


def draws_other_than(key: object) -> bool:
    return any(lines() for other, lines in list(_blocks.items()) if other is not key)


def is_hidden() -> bool:
    return _is_hidden


def show(key: object, lines: Lines) -> None:
    """Draws these lines again and again, until `remove` gets the key."""
    with _lock:
        _blocks[key] = lines
        if _live:
            _live.refresh()
        _start()


def remove(key: object) -> None:
    """Removes a block from the live area, and stops redrawing when none is left."""
    with _lock:
        _blocks.pop(key, None)
        if not _blocks:
            stop()


@contextmanager
def hidden() -> Iterator[None]:
    """Draws nothing during the block: a question needs the last line."""
    global _is_hidden
    with _lock:
        _is_hidden = True
        stop()
    try:
        yield
    finally:
        with _lock:
            _is_hidden = False
            _start()


def columns(rows: Sequence[Sequence[str]]) -> list[str]:
    """Returns the rows as lines with aligned columns."""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return ["  ".join(map(str.ljust, row, widths)).rstrip() for row in rows]


def _start() -> None:
    """Starts redrawing the live area, unless it is already drawn, hidden or empty."""
    global _live
    if _live or _is_hidden or not _blocks:
        return
    # Here, not above: rich takes 0.15 s to load, and most commands show no progress.
    from rich.console import Console
    from rich.live import Live

    console = Console(stderr=True, highlight=False, markup=False, emoji=False, soft_wrap=True, force_terminal=True)
    # Data for a pipe must not pass through the terminal.
    is_shared = sys.stdout.isatty()
    draw = partial(_draw, lambda: console.width)
    _live = Live(console=console, get_renderable=draw, transient=True, refresh_per_second=8, redirect_stdout=is_shared)
    _live.start(refresh=True)


def _draw(width: Callable[[], int]) -> Text:
    """Returns the lines of all blocks, cut to the terminal's width."""
    from rich.text import Text

    drawn = [Text(visible_lines(line)) for lines in list(_blocks.values()) for line in lines()]
    for line in drawn:
        line.truncate(width() - 1, overflow="ellipsis")
    return Text("\n").join(drawn)


def stop() -> None:
    """Erases the lines, and shows the cursor again."""
    global _live
    if live := _live:
        _live = None
        live.stop()
