"""The last lines of a terminal, which are redrawn while something takes long. Other output scrolls above them."""

from __future__ import annotations

import atexit
import os
import sys
import termios
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from stat import S_ISFIFO
from threading import RLock, Timer
from time import monotonic
from typing import TYPE_CHECKING

from colonnade.cli.output.terminal_text import visible_lines
from colonnade.model.progress import WaitLine

if TYPE_CHECKING:
    from rich.live import Live
    from rich.text import Text

Lines = Callable[[], Sequence[str]]
"""Returns the lines to draw at this moment."""
QUIET_SECONDS = 1.0
"""For which a command shows no sign of life. Its start takes up to a second before that."""

_blocks: dict[object, Lines] = {}
_at_work: list[Timer] = []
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
        print(visible_lines(line), file=sys.stderr, flush=True)


@contextmanager
def shown_at_work(command: str) -> Iterator[None]:
    """Shows in a terminal that the command still works, whenever nothing else is drawn."""
    started = monotonic()

    def line() -> list[str]:
        is_alone = not any(lines() for key, lines in list(_blocks.items()) if key is not timer)
        return [f"{command}: working, {monotonic() - started:.0f} s"] if is_alone else []

    def begin() -> None:
        with _lock:
            # Without an echo, a program such as a ProxyCommand asks for a password, or a shell has the terminal.
            if timer in _at_work and termios.tcgetattr(sys.stderr)[3] & termios.ECHO:
                show(timer, line)

    timer = Timer(QUIET_SECONDS, begin)
    timer.daemon = True
    # A pager draws on the same terminal.
    if is_available() and not S_ISFIFO(os.fstat(sys.stdout.fileno()).st_mode):
        _at_work.append(timer)
        timer.start()
    try:
        yield
    finally:
        end_at_work()


def end_at_work() -> None:
    """Ends the line of `shown_at_work`: the command hands the terminal over, or from now on waits for what comes."""
    with _lock:
        while _at_work:
            remove(_at_work.pop())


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
            _stop()


@contextmanager
def hidden() -> Iterator[None]:
    """Draws nothing during the block: a question needs the last line."""
    global _is_hidden
    with _lock:
        _is_hidden = True
        _stop()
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


@atexit.register
def _stop() -> None:
    """Erases the lines, and shows the cursor again."""
    global _live
    if live := _live:
        _live = None
        live.stop()
