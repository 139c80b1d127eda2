"""Who still has one of some passwords: processes that were started before it was rotated."""

from __future__ import annotations

import os
from collections.abc import Sequence

from colonnade.onhost.lib.files import text_or_empty


def find_units_with(passwords: Sequence[str]) -> list[str]:
    """Returns the units of the processes that have one of the passwords in their environment."""
    encoded = [text.encode() for text in passwords]
    return sorted(
        {unit_of(process) for process in os.listdir("/proc") if process.isdigit() and has_password(process, encoded)}
    )


def has_password(process: str, passwords: list[bytes]) -> bool:
    """Returns whether the process has one of the passwords in its environment."""
    try:
        with open(f"/proc/{process}/environ", "rb") as file:
            environment = file.read()
    except OSError:
        # It has ended, or is the kernel's.
        return False
    return any(password in environment for password in passwords)


def unit_of(process: str) -> str:
    """Returns the service or scope of a process, or else its number."""
    if not (group := text_or_empty(f"/proc/{process}/cgroup")):
        return "a process that ends"
    parts = group.strip().split("/")
    return next((part for part in reversed(parts) if part.endswith((".service", ".scope"))), f"process {process}")
