"""A unit's program finds its control group on a server, and on a lab's machine whose computer has version 1."""

import pytest

from colonnade.onhost.lib.control_groups import Group, find_group

UNIT = "/system.slice/colonnade-web-tidy.service"
OTHERS = "proc /proc proc rw 0 0\ncgroup /sys/fs/cgroup/pids cgroup ro,nosuid,pids 0 0\n"
VERSION_1 = "cgroup /sys/fs/cgroup/systemd cgroup rw,nosuid,relatime,name=systemd 0 0\n"
VERSION_2 = "cgroup2 /sys/fs/cgroup cgroup2 rw,nosuid,nsdelegate 0 0\n"
BESIDE = "cgroup2 /sys/fs/cgroup/unified cgroup2 rw 0 0\n"


@pytest.mark.parametrize(
    ("mounts", "groups", "found"),
    [
        (VERSION_2, f"0::{UNIT}\n", Group(f"/sys/fs/cgroup{UNIT}", 2)),
        (VERSION_1 + BESIDE, f"9:name=systemd:{UNIT}\n0::{UNIT}\n", Group(f"/sys/fs/cgroup/unified{UNIT}", 2)),
        (VERSION_1, f"9:name=systemd:{UNIT}\n8:pids:/\n0::/\n", Group(f"/sys/fs/cgroup/systemd{UNIT}", 1)),
        ("", "0::/\n", None),
    ],
)
def test_the_group_is_that_of_the_hierarchy_which_systemd_uses(mounts, groups, found):
    assert find_group(OTHERS + mounts, groups) == found
