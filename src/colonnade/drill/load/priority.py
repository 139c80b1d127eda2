"""Lets the load generator run before a lab's machines: its waits for the processor would be taken for the site's."""

from __future__ import annotations

import os
import sys
from contextlib import suppress

from colonnade.lab.sudo import as_root

# The lowest real-time priority. `nice` would not do: it counts only among the processes of one session.
PRIORITY = 1


def raise_priority(pid: int) -> None:
    """Gives the process and its later threads real-time priority, if the computer allows that."""
    if sys.platform == "linux":
        with suppress(OSError):
            os.sched_setscheduler(pid, os.SCHED_RR, os.sched_param(PRIORITY))


@as_root
def raise_priority_as_root(pid: int) -> None:
    raise_priority(pid)
