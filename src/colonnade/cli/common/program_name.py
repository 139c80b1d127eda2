"""How the operator starts colonnade, so that a suggested command can be pasted."""

from __future__ import annotations

import os
import shlex
import shutil
import sys
from pathlib import Path

NAME = "colonnade"


def program_name() -> str:
    """Returns `colonnade`, or what the operator has typed in its place. Output for scripts has the plain name."""
    program = Path(sys.argv[0])
    if program.name != NAME or not sys.stdout.isatty():
        return NAME
    in_path = shutil.which(NAME)
    name = NAME if in_path and Path(in_path).resolve() == program.resolve() else shlex.quote(sys.argv[0])
    # Root has another key for secrets. A shell of root needs no sudo.
    run_by_sudo = Path(os.environ.get("SUDO_COMMAND", "").partition(" ")[0]).name
    return f"sudo {name}" if os.geteuid() == 0 and run_by_sudo in (NAME, "make") else name
