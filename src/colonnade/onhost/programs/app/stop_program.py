"""stop-program [SIGNAL]: the ExecStop of an app's units. It asks the unit's program to stop, and waits for its end.

systemd runs it as the app's user, and outside of the app's image.
"""

from __future__ import annotations

import os
import signal

from colonnade.onhost.programs.app.stopping import own_unit, stop_unit


def main(name: str = "SIGTERM") -> None:
    members, program = own_unit(), int(os.environ.get("MAINPID", "0"))
    # After the program has ended by itself or was killed, its restart must not wait for what it has left behind.
    if program in members():
        stop_unit(program, members, signal.Signals[name])
