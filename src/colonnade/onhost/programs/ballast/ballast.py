"""Keeps room on the database's disk in files that hold no data.

`ballast create` allocates the files that are missing, as long as a tenth of the disk stays free.
`ballast delete` deletes one file. It prints the bytes that this has freed, and how many files are left.
"""

from __future__ import annotations

import os
import subprocess
import sys
from typing import TypedDict

from colonnade.onhost.lib.files import remove
from colonnade.onhost.lib.own_files import read_settings

# Crash recovery and a commit need some WAL segments of 16 MB, whatever the disk's size.
LEAST, MOST = 128 << 20, 1024 << 20


class Settings(TypedDict):
    disk: str
    files: list[str]


def main(*words: str) -> int:
    settings: Settings = read_settings()
    if words == ("create",):
        return create(settings)
    if words == ("delete",):
        print(*delete([path for path in settings["files"] if os.path.exists(path)]))
        return 0
    print("usage: ballast create|delete", file=sys.stderr)
    return 2


def size_of_next_file(total: int, free: int) -> int:
    """Returns the bytes of a file, 1 % of the disk, or 0 if less than a tenth of the disk would stay free."""
    size = min(max(total // 100, LEAST), MOST)
    return size if free - size >= total // 10 else 0


def create(settings: Settings) -> int:
    """Allocates the missing files, and returns the exit status."""
    for path in settings["files"]:
        disk = os.statvfs(settings["disk"])
        size = size_of_next_file(disk.f_blocks * disk.f_frsize, disk.f_bavail * disk.f_frsize)
        if os.path.exists(path) or not size:
            continue
        # os.posix_fallocate would write the file where the file system cannot allocate room.
        if subprocess.run(["fallocate", "-l", str(size), f"{path}.part"]).returncode:
            remove(f"{path}.part")
            return 1
        os.rename(f"{path}.part", path)
    return 0


def delete(paths: list[str]) -> tuple[int, int]:
    """Deletes files until one has freed room. Returns its bytes, and how many files are left."""
    for deleted, path in enumerate(paths, 1):
        freed = os.stat(path).st_blocks * 512
        os.unlink(path)
        if freed:
            return freed, len(paths) - deleted
    return 0, 0
