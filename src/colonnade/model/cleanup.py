"""What the others must drop of a removed server, offered by the component that keeps it."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Cleanup:
    """A shell command that runs as root on one of the servers that stay. It may be run more than once."""

    component: str
    server: str
    """The removed one."""
    run_on: tuple[str, ...]
    """Where: the first of these that can be reached."""
    text: str
    """What it does, in words: `etcd member db4 is removed`."""
    command: str
    while_running: bool = False
    """While the component still runs on the removed server; else once it is stopped there."""
