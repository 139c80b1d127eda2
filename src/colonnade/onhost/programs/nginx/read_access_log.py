"""Prints nginx's access log as `journalctl --output=json` prints a journal, with the options of the same names.

The log is two files: FILE, and the older FILE.1. A cursor is the inode of a file and a position in it, so it stays
valid when FILE is renamed.
"""

from __future__ import annotations

import argparse
import json
import math
import os
import re
import select
import signal
import sys
from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Reversible
from contextlib import suppress
from functools import partial
from mmap import PROT_READ, mmap
from typing import BinaryIO

TIME = re.compile(rb'\{"time":(\d+\.\d{3}),')
# A line that a crash or a full disk has cut short has no end, and the next line follows it directly.
LINE = re.compile(rb".*(%s.*\})\n" % TIME.pattern)
# Each worker of nginx has a buffer of its own, so lines are out of order, by less than this many seconds.
DISORDER = 2.0
POLL_MILLISECONDS = 50


def main() -> None:
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    options = parse_options()
    files = open_files(options.file, {})
    if options.after_cursor:
        seek_cursor(files, options.after_cursor)
    else:
        seek_back(files.values(), options.lines, options.since, options.until, options.grep.encode())
    while True:
        for inode, file in files.items():
            for entry in entries(inode, file, options.since, options.until, options.grep.encode()):
                print(json.dumps(entry))
        sys.stdout.flush()
        if not options.follow or output_closes():
            return
        files = open_files(options.file, files)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file")
    parser.add_argument("--since", type=lambda text: float(text.removeprefix("@")), default=0.0)
    parser.add_argument("--until", type=lambda text: float(text.removeprefix("@")), default=math.inf)
    parser.add_argument("--lines", type=int)
    parser.add_argument("--after-cursor")
    parser.add_argument("--grep", default="", help="plain text")
    parser.add_argument("--follow", action="store_true")
    parser.add_argument("--no-tail", action="store_true", help="the default")
    return parser.parse_args()


def open_files(path: str, opened: dict[int, BinaryIO]) -> dict[int, BinaryIO]:
    """Returns the files by inode, the older first. Files that are open keep their positions."""
    files = {inode: file for inode, file in opened.items() if os.fstat(file.fileno()).st_nlink}
    for name in (f"{path}.1", path):
        with suppress(FileNotFoundError):
            if (inode := os.stat(name).st_ino) not in files:
                files[inode] = open(name, "rb")  # noqa: SIM115  it stays open until the file is deleted
    return files


def seek_cursor(files: dict[int, BinaryIO], cursor: str) -> None:
    """Skips what was printed up to the cursor. If its file was deleted, all lines are newer."""
    last_inode, position = map(int, cursor.split(":"))
    if last_inode not in files:
        return
    for inode, file in files.items():
        size = file.seek(0, os.SEEK_END)
        if inode == last_inode:
            # A crash loses the end of the file.
            file.seek(min(position, size))
            return


def seek_back(files: Reversible[BinaryIO], lines: int | None, since: float, until: float, text: bytes) -> None:
    """Skips what is older than `since`, and all but the last so many lines up to `until` that have the text."""
    for file in reversed(files):
        if not os.fstat(file.fileno()).st_size:
            continue
        with mmap(file.fileno(), 0, prot=PROT_READ) as content:
            first = bisect_left(range(len(content)), since - DISORDER, key=partial(time_after, content))
            position = first if lines is None else end_of_time(content, until)
            while lines and position > first:
                if (match := content.rfind(text, first, position - 1)) < 0:
                    position = first
                else:
                    position, lines = content.rfind(b"\n", 0, match) + 1, lines - 1
        file.seek(position)


def end_of_time(content: mmap, until: float) -> int:
    """Returns the position after the last complete line that is not later than the time."""
    later = TIME.search(content, bisect_right(range(len(content)), until, key=partial(time_after, content)))
    return content.rfind(b"\n", 0, later.start() if later else len(content)) + 1


def time_after(content: mmap, position: int) -> float:
    """Returns the time of the first line that starts at this position or later."""
    match = TIME.search(content, position)
    return float(match[1]) if match else math.inf


def entries(inode: int, file: BinaryIO, since: float, until: float, text: bytes) -> Iterator[dict[str, str]]:
    """Yields the complete lines from the file's position on, with the field names of a journal."""
    while (line := file.readline()).endswith(b"\n"):
        if text not in line or not (match := LINE.match(line)):
            continue
        if float(match[2]) > until + DISORDER:
            return
        if since <= float(match[2]) <= until:
            yield {
                "__CURSOR": f"{inode}:{file.tell()}",
                "__REALTIME_TIMESTAMP": str(round(float(match[2]) * 1e6)),
                "UNIT": "nginx.service",
                "MESSAGE": match[1].decode(errors="replace"),
            }
    file.seek(-len(line), os.SEEK_CUR)


def output_closes() -> bool:
    """Waits a moment. Returns True if nothing reads the output any more."""
    poll = select.poll()
    poll.register(sys.stdout, select.POLLERR | select.POLLHUP)
    return bool(poll.poll(POLL_MILLISECONDS))
