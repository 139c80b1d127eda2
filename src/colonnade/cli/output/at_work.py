"""Says what a command waits for, whenever the command has shown nothing else for too long."""

from __future__ import annotations

import os
import sys
import termios
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from stat import S_ISFIFO
from threading import Event, Thread
from time import monotonic, process_time

from colonnade.cli.output import live_area
from colonnade.model.progress import WaitLine
from colonnade.remote import waiting

# Seconds without a line. After the first, a step's own wait speaks at once, because it has the better words.
OVERDUE, QUIET = 1.1, 1.5


class Silence:
    """Decides when a log gets a line, and which."""

    def __init__(self, now: float) -> None:
        self._last_line = now
        self._wait: WaitLine | None = None

    def note(self, line: str, now: float) -> None:
        """Takes a line that the command has printed."""
        self._last_line = now
        if isinstance(line, WaitLine):
            self._wait = line

    def is_overdue(self, now: float) -> bool:
        return now - self._last_line >= OVERDUE

    def due_line(self, fallback: str, now: float) -> str:
        """Returns the line to print now, or "". It repeats a step's own wait for as long as that lasts."""
        if now - self._last_line < QUIET:
            return ""
        self._last_line = now
        return (self._wait and self._wait.now()) or fallback


_ended = Event()
_speakers: list[Thread] = []


@contextmanager
def shown_at_work(command: str, *, may_prompt: bool = False) -> Iterator[None]:
    """Breaks each silence of the block. A terminal gets a line that is redrawn, and anything else plain lines."""
    # Python's start has been silent too, and is nearly all processor time.
    started = monotonic() - process_time()
    silence = Silence(started)
    # A prompt or a pager may draw on the same terminal.
    redraws = live_area.is_available() and not may_prompt and not S_ISFIFO(os.fstat(sys.stdout.fileno()).st_mode)

    def text() -> str:
        return f"{command}: {waiting.pending_requests() or 'working on this computer'}, {monotonic() - started:.0f} s"

    def speak() -> None:
        while not _ended.wait(waiting.TICK):
            if _is_asking() or live_area.draws_other_than(silence):
                silence.note("", monotonic())
                live_area.remove(silence)
            elif line := silence.due_line(text(), monotonic()):
                if redraws:
                    live_area.show(silence, lambda: [text()])
                else:
                    with suppress(OSError):
                        live_area.print_plain(line)
        live_area.remove(silence)

    live_area.on_line = lambda line: silence.note(line, monotonic())
    waiting.is_overdue = lambda: silence.is_overdue(monotonic())
    _ended.clear()
    _speakers.append(speaker := Thread(target=speak, daemon=True))
    speaker.start()
    try:
        yield
    finally:
        end_at_work()
        # An interrupted step may have left its lines.
        live_area.stop()


@contextmanager
def showing_results() -> Iterator[None]:
    """Lets the block print a part of the results. That ends a silence, and a later silence is broken again."""
    with live_area.hidden():
        yield
        live_area.on_line("")


def end_at_work() -> None:
    """Ends the lines of `shown_at_work`: the command hands the terminal over, or from now on waits for what comes."""
    _ended.set()
    while _speakers:
        _speakers.pop().join()
    waiting.is_overdue = lambda: False


def _is_asking() -> bool:
    """Without an echo, a program such as sudo asks for a password, or a pager has the terminal."""
    with suppress(termios.error):
        if sys.stderr.isatty() and not termios.tcgetattr(sys.stderr)[3] & termios.ECHO:
            return True
    return live_area.is_hidden()
