"""Runs a program that prints a log, for as long as the client reads this program's output."""

from __future__ import annotations

import select
import subprocess
import sys
from collections.abc import Generator, Sequence

PIECE = 1 << 16


def printed_lines(command: Sequence[str], *, may_fail: bool = False) -> Generator[list[bytes], None, None]:
    """Yields the command's lines as they arrive. Closing the generator ends the command.

    Exits with the status of a command that fails, and once the client has gone, also while the log is quiet.
    """
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, bufsize=0) as reader:
        assert reader.stdout  # noqa: S101 - it is a pipe
        ends, rest = select.poll(), b""
        ends.register(reader.stdout, select.POLLIN)
        # No event is asked for: a closed end is always reported.
        ends.register(sys.stdout, 0)
        try:
            while sys.stdout.fileno() not in dict(ends.poll()):
                if not (piece := reader.stdout.read(PIECE)):
                    break
                *lines, rest = (rest + piece).split(b"\n")
                yield lines
            else:
                sys.exit(0)
            if reader.wait() and not may_fail:
                sys.exit(reader.returncode)
        finally:
            reader.kill()
