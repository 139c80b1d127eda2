"""In a terminal a wait redraws one line, and leaves only the result on the screen."""

from __future__ import annotations

import os
import pty
import re
import subprocess
import sys
from contextlib import suppress

COMMAND = """
from threading import Event
from colonnade.cli.common.session import log, terminal
from colonnade.model.progress import server_lines
from colonnade.remote import waiting

waiting.SAY_EVERY, waiting.TICK = 0, 0.001
shown = Event()

def report(where, line):
    server_lines(log)(where, line)
    shown.set()

with terminal().transfer_progress() as sent:
    sent("a", 500_000, 1_000_000)
    sent("a", 1_000_000, 1_000_000)
with waiting.waiting_for(report, "a", "the migration") as wait:
    shown.wait()
    log("[a] remark")
    shown.clear()
    wait.what = "the new workers " + "to start " * 20
    shown.wait()
    print("web: first result")
print("web: second result")
"""
SILENT_COMMAND = """
from colonnade.cli.output import live_area

live_area.QUIET_SECONDS = 0
with live_area.shown_at_work("init"):
    for timer in live_area._at_work:
        timer.join()
    print("result")
"""


def in_terminal(stdout: int | None = None, program: str = COMMAND) -> tuple[str, bytes]:
    """Returns all that a terminal of 80 columns has got, and standard output if that is a pipe."""
    screen, terminal = pty.openpty()
    environment = {**os.environ, "TERM": "xterm", "COLUMNS": "80"}
    environment.pop("CI", None)
    command = [sys.executable, "-c", program]
    with subprocess.Popen(command, stdout=stdout or terminal, stderr=terminal, env=environment) as process:
        os.close(terminal)
        received = b""
        with suppress(OSError), os.fdopen(screen, "rb", buffering=0) as reader:
            while piece := reader.read(4096):
                received += piece
        return received.decode(), process.communicate()[0]


def left_on_screen(received: str) -> list[str]:
    """Plays the codes that move the cursor up and erase its line."""
    lines, row = [""], 0
    for piece in re.split(r"(\x1b\[[\d?]*\w|\r|\n)", received):
        if piece == "\n":
            row += 1
            lines += [""] * (row + 1 - len(lines))
        elif piece == "\x1b[1A":
            row -= 1
        elif piece == "\x1b[2K":
            lines[row] = ""
        elif piece[:1] not in "\x1b\r":
            lines[row] += piece
    return "\n".join(lines).rstrip().splitlines()


def test_only_remarks_and_results_stay():
    received, _ = in_terminal()
    assert "… a  488 kB of 977 kB" in received
    assert "a: waiting for the migration, " in received
    assert {len(line) for line in re.findall("a: waiting for the new workers[^…]*…", received)} == {79}
    assert left_on_screen(received) == ["sent: a 977 kB", "[a] remark", "web: first result", "web: second result"]
    assert received.rfind("\x1b[?25h") > received.rfind("\x1b[?25l"), "the cursor stays hidden"


def test_a_pipe_gets_the_results_while_the_terminal_shows_a_wait():
    received, piped = in_terminal(subprocess.PIPE)
    assert piped == b"web: first result\nweb: second result\n"
    assert left_on_screen(received) == ["sent: a 977 kB", "[a] remark"]


def test_a_silent_command_shows_that_it_works_but_not_over_a_pager() -> None:
    assert "init: working, " in in_terminal(program=SILENT_COMMAND)[0]
    assert in_terminal(subprocess.PIPE, SILENT_COMMAND) == ("", b"result\n")
