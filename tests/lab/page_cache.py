"""What a power failure would take from a file. A lab machine cannot lose it: its page cache is this computer's."""

from __future__ import annotations

import re
from mmap import PAGESIZE, PROT_READ, mmap
from pathlib import Path


def dirty_kilobytes(path: Path) -> int:
    """What the kernel has not yet sent to the disk. Not from cachestat(2), which containers may not call."""
    with path.open("rb") as file, mmap(file.fileno(), 0, prot=PROT_READ) as content:
        # smaps counts only the pages that were read.
        assert content[::PAGESIZE]
        mappings = Path("/proc/self/smaps").read_text()
    (counts,) = re.findall(rf" {re.escape(str(path.resolve()))}\n(.*?)^VmFlags", mappings, re.DOTALL | re.MULTILINE)
    return sum(map(int, re.findall(r"^(?:Shared|Private)_Dirty: +(\d+)", counts, re.MULTILINE)))
