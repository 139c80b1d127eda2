"""reserve IMAGE GB: makes a file with an empty file system, or extends it. All its blocks are allocated at once."""

from __future__ import annotations

import os
import sys

from colonnade.onhost.lib.commands import call
from colonnade.onhost.lib.files import remove, rename
from colonnade.onhost.lib.sizes import format_size

GB = 2**30


def objection(size: int, has: int, free: int, total: int) -> str | None:
    """Returns why an image of `has` bytes cannot get `size` bytes. `free` and `total` are of the server's disk."""
    if has > size:
        return f'the disk has {format_size(has)} and cannot shrink: set its size to "{has // GB}G" or more'
    # With less than a quarter free the alert DiskLow fires, and with less than a fifth old backups are deleted.
    most = max(has + free - total // 4, 0)
    if size > most:
        room = f"{format_size(most, 'GB')}, not for {format_size(size)}"
        return f"a quarter of the server's disk must stay free, so there is room for {room}"
    return None


def main(image: str, gigabytes: str) -> None:
    size, part = int(gigabytes) * GB, f"{image}.part"
    has = os.path.getsize(image) if os.path.exists(image) else 0
    if has == size:
        return
    remove(part)
    disk = os.statvfs(os.path.dirname(image))
    if reason := objection(size, has, disk.f_bavail * disk.f_frsize, disk.f_blocks * disk.f_frsize):
        sys.exit(reason)
    os.umask(0o077)
    call("fallocate", "-l", str(size), image if has else part)
    if not has:
        call("mkfs.ext4", "-q", "-m", "0", "-E", "nodiscard", part)
        rename(part, image)
