"""Which mounts the lab aborts for a killed machine."""

from __future__ import annotations

from colonnade.lab.hung_mounts import connections

MOUNTS = """\
3687 131 0:222 / /srv/colonnade/web/uploads/files rw,nosuid shared:3634 - fuse.juicefs JuiceFS:uploads rw,allow_other
3690 131 0:61 / /home/ann/remote rw,nosuid - fuse.sshfs ann@example.com: rw
131 90 0:140 / / rw - overlay overlay rw
"""


def test_only_mounts_of_juicefs_are_aborted():
    assert connections(MOUNTS) == {"222"}
