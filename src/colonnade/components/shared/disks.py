"""Disks that may fill up: every local file system, and not the root's alone."""

from __future__ import annotations

# /boot has a fixed size and is nearly full on many servers.
DISKS = 'mountpoint!~"/boot.*"'
FREE = f"node_filesystem_avail_bytes{{{DISKS}}} / node_filesystem_size_bytes{{{DISKS}}}"
"""PromQL: the share of each that daemons can still write."""
_USED = f"(node_filesystem_size_bytes{{{DISKS}}} - node_filesystem_free_bytes{{{DISKS}}})"
FULLEST_PERCENT = f"ceil(100 * max by (server) ({_USED} / ({_USED} + node_filesystem_avail_bytes{{{DISKS}}})))"
"""PromQL: the figure of `df` for each server's fullest. `df` leaves out the reserve for root, and rounds up."""
# Without types that have no room of their own, or whose server may not answer. In a container, /run has the host's.
FULLEST = (
    "df -l -x tmpfs -x devtmpfs -x squashfs -x fuse.juicefs -x iso9660 -x vfat -x efivarfs --output=pcent,target"
    " | grep -v ' /run/\\| /boot' | sort -n | tail -n 1"
)
"""Shell: prints `12% /var`."""
