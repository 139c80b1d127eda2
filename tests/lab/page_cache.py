"""What a power failure would take from a file. A lab machine cannot lose it: its page cache is this computer's."""

from __future__ import annotations

import ctypes
import errno
import os
from pathlib import Path

import pytest

# cachestat(2) has this number on all architectures.
CACHESTAT = 451


def unwritten_pages(path: Path) -> int:
    """Pages that are dirty or on their way to the disk. Skips the test on a kernel that cannot tell."""
    whole_file, counts = (ctypes.c_uint64 * 2)(), (ctypes.c_uint64 * 5)()
    with path.open("rb") as file:
        failed = ctypes.CDLL(None, use_errno=True).syscall(CACHESTAT, file.fileno(), whole_file, counts, 0)
    if failed and ctypes.get_errno() == errno.ENOSYS:
        pytest.skip("cachestat needs Linux 6.5")
    assert not failed, os.strerror(ctypes.get_errno())
    _cached, dirty, in_writeback, _evicted, _recently_evicted = counts
    return int(dirty + in_writeback)
