"""The options of `systemd-run` for a unit that runs a further command after its main command."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable

SHARE_OF_MEMORY = re.compile(r"^(--property=TemporaryFileSystem=.*\bsize=)(\d+)%")


def property_flags(properties: Iterable[str]) -> list[str]:
    """Returns the options for these properties."""
    return with_sizes_in_bytes(f"--property={line}" for line in properties)


def with_sizes_in_bytes(words: Iterable[str]) -> list[str]:
    """Returns these words of systemd-run, with the sizes of temporary folders in bytes.

    systemd saves `size=25%` as `size=25%%`, and reads that back unchanged when a deploy reloads it. From then on
    it cannot mount the folder, and so it starts no ExecStartPost, ExecStop or ExecStopPost of the unit.
    """
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    return [SHARE_OF_MEMORY.sub(lambda size: f"{size[1]}{memory * int(size[2]) // 100}", word) for word in words]
