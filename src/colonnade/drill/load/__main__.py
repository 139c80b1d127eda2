"""The load in a process of its own: `python -m colonnade.drill.load`.

The first line of standard input describes the load as JSON (see `load.py`). Standard output has one line for each
operation when it has ended, and a line with a summary when the load begins, each second, and at the end. A load without
`seconds` runs until its input ends; what is in flight is then waited for. SIGINT and SIGTERM end it within a second.
"""

from __future__ import annotations

import asyncio
import contextlib
import gc
import os
import resource
import signal
import sys
from collections.abc import Callable
from itertools import count
from queue import SimpleQueue
from threading import Thread

import uvloop

from colonnade.drill.load.generator import Generator
from colonnade.drill.load.headroom import require_descriptors
from colonnade.drill.load.load import Load
from colonnade.drill.load.priority import raise_priority
from colonnade.drill.load.wire import operation_line, read_load, summary_line
from colonnade.errors import UserError

# OPEN_MAX of macOS, which refuses more although its hard limit is infinite.
MAC_OPEN_FILES = 10240
FLUSH = 0.05
# In flushes: once a second.
SUMMARY_EACH = 20


def main() -> int:
    try:
        load = read_load(sys.stdin.buffer.readline())
        require_descriptors(load, _open_files())
    except UserError as error:
        print(error, file=sys.stderr)
        return int(error.exit_code)
    raise_priority(os.getpid())
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(_make(load))
    return 0


def _open_files() -> int:
    """Raises this process's limit of open files as far as it may, and returns the limit."""
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    limit = MAC_OPEN_FILES if hard == resource.RLIM_INFINITY else hard
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, hard))
    return limit


async def _make(load: Load) -> None:
    """Runs the load, and writes its operations and summaries to standard output."""
    loop = asyncio.get_running_loop()
    writer = Writer(sys.stdout.fileno(), lambda: _soon(loop, generator.abort))
    generator = Generator(load, lambda operation: writer.add(operation_line(operation)))
    for number in (signal.SIGINT, signal.SIGTERM):
        loop.add_signal_handler(number, generator.abort)
    if load.seconds is None:
        Thread(target=_listen, args=(loop, generator), daemon=True).start()
    await generator.warm()
    # What lives now lives to the end: the collector need not look at it again.
    gc.freeze()
    task = asyncio.create_task(_write_summaries(generator, writer))
    try:
        await generator.run()
    finally:
        task.cancel()
        writer.add(summary_line(generator.summary))
        writer.close()


def _listen(loop: asyncio.AbstractEventLoop, generator: Generator) -> None:
    """Returns once standard input has ended. Not by its buffer, which would still be locked when Python exits."""
    while os.read(sys.stdin.fileno(), 4096):
        pass
    _soon(loop, generator.stop)


def _soon(loop: asyncio.AbstractEventLoop, what: Callable[[], None]) -> None:
    """Schedules a call in the loop from another thread, unless the loop has ended."""
    with contextlib.suppress(RuntimeError):
        loop.call_soon_threadsafe(what)


async def _write_summaries(generator: Generator, writer: Writer) -> None:
    """Writes a summary at once, which says that the load begins, and then every second."""
    for turn in count():
        if turn % SUMMARY_EACH == 0:
            writer.add(summary_line(generator.summary))
        writer.flush()
        await asyncio.sleep(FLUSH)


class Writer:
    """Lines are collected by `add`, handed over by `flush`, and written by a thread of its own."""

    def __init__(self, descriptor: int, broken: Callable[[], None]) -> None:
        """Starts the writing thread. It calls `broken` when the reader has gone."""
        self._descriptor = descriptor
        self._broken = broken
        self._lines: list[bytes] = []
        self._queue: SimpleQueue[bytes] = SimpleQueue()
        self._thread = Thread(target=self._write, name="writer", daemon=True)
        self._thread.start()

    def add(self, line: bytes) -> None:
        self._lines.append(line)

    def flush(self) -> None:
        """Hands the collected lines to the writing thread."""
        if self._lines:
            self._queue.put(b"".join(self._lines))
            self._lines.clear()

    def close(self) -> None:
        """Returns once everything is written."""
        self.flush()
        self._queue.put(b"")
        self._thread.join()

    def _write(self) -> None:
        """Writes what the queue brings, until its end or until the reader has gone."""
        while data := self._queue.get():
            try:
                while data:
                    data = data[os.write(self._descriptor, data) :]
            except OSError:
                self._broken()
                return


if __name__ == "__main__":
    sys.exit(main())
