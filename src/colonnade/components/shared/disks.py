"""Disks that may fill up: every local file system, and not the root's alone."""

from __future__ import annotations

# /boot has a fixed size and is nearly full on many servers.
DISKS = 'mountpoint!~"/boot.*"'
FREE = f"node_filesystem_avail_bytes{{{DISKS}}} / node_filesystem_size_bytes{{{DISKS}}}"
"""PromQL: the share of each that daemons can still write."""
_USED = f"(node_filesystem_size_bytes{{{DISKS}}} - node_filesystem_free_bytes{{{DISKS}}})"
FULLEST_PERCENT = f"ceil(100 * max by (server) ({_USED} / ({_USED} + node_filesystem_avail_bytes{{{DISKS}}})))"
"""PromQL: the figure of `df` for each server's fullest. `df` leaves out the reserve for root, and rounds up."""
FULL = 0.05
"""Of `FREE`. It is Debian's default reserve for root, past which daemons that are not root cannot write."""


def list_disks(columns: str) -> str:
    """Return a shell command that prints these columns of `df` and the mount point, for each disk and as a heading."""
    # Without types that have no room of their own, or whose server may not answer. In a container, /run has the host's.
    df = "df -l -x tmpfs -x devtmpfs -x squashfs -x fuse.juicefs -x iso9660 -x vfat -x efivarfs"
    return f"{df} --output={columns},target | grep -v ' /run/\\| /boot'"


FULLEST = f"{list_disks('pcent')} | sort -n | tail -n 1"
"""Shell: prints `12% /var`."""
