"""In a terminal a wait redraws one line, and leaves only the result on the screen."""

from __future__ import annotations

import os
import pty
import re
import subprocess
import sys
from contextlib import suppress
from itertools import pairwise

from colonnade.cli.output.at_work import Silence
from colonnade.model.progress import WaitLine, WaitState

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
import sys, termios, time
from colonnade.cli.output import at_work, live_area
from colonnade.remote import waiting

at_work.QUIET, waiting.TICK = 0, 0.001
looks, looked = [], at_work._is_asking
at_work._is_asking = lambda: looks.append(None) or looked()
if "pager" in sys.argv:
    modes = termios.tcgetattr(2)
    modes[3] &= ~termios.ECHO
    termios.tcsetattr(2, termios.TCSANOW, modes)
with waiting.pending("b", "accept the login"), waiting.pending("a", "accept the login"), waiting.pending("c"):
    with at_work.shown_at_work("status"):
        while len(looks) < 20:
            time.sleep(0.001)
        print("result")
"""
WAITS = r"status: waiting for a, b to accept the login, \d+ s"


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


def test_a_silent_command_says_what_it_waits_for_and_leaves_nothing_in_a_terminal() -> None:
    received, _ = in_terminal(program=SILENT_COMMAND)
    assert re.search(WAITS, received) and left_on_screen(received) == ["result"]


def test_a_log_gets_plain_lines_and_the_data_stays_as_it_is() -> None:
    done = subprocess.run([sys.executable, "-c", SILENT_COMMAND], capture_output=True, text=True, check=True)
    assert re.fullmatch(f"({WAITS}\n)+", done.stderr) and done.stdout == "result\n"


def test_beside_a_pipe_the_terminal_gets_a_plain_line_unless_a_pager_has_it() -> None:
    received, piped = in_terminal(subprocess.PIPE, SILENT_COMMAND)
    assert re.fullmatch(f"({WAITS}\r\n)+", received) and piped == b"result\n"
    assert in_terminal(subprocess.PIPE, SILENT_COMMAND.replace('"pager" in sys.argv', "True")) == ("", b"result\n")


def spoken(silence: Silence, start: int, end: int) -> dict[float, str]:
    """Returns the lines that are due between these seconds, by their time."""
    times = (half / 2 for half in range(2 * start, 2 * end))
    return {now: line for now in times if (line := silence.due_line("fallback", now))}


def test_no_silence_lasts_for_two_seconds() -> None:
    times = list(spoken(silence := Silence(0), 0, 3600))
    assert {later - earlier for earlier, later in pairwise([0, *times])} == {1.5}
    silence.note("a runs the release", 3599.5)
    assert spoken(silence, 3600, 3602) == {3601: "fallback"}


def test_a_steps_own_wait_goes_first_and_is_repeated_with_its_present_numbers() -> None:
    silence, state = Silence(0), WaitState("waiting for the import, 1 MB so far")
    assert silence.is_overdue(1.25) and not silence.due_line("fallback", 1.25)
    silence.note(WaitLine(state, "web: "), 1.25)
    state.text = "waiting for the import, 90 MB so far"
    assert not silence.is_overdue(2) and spoken(silence, 2, 4) == {3: "web: waiting for the import, 90 MB so far"}
    state.text = ""
    assert spoken(silence, 4, 6) == {4.5: "fallback"}
