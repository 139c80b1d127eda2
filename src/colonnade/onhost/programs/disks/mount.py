"""mount FOLDER ACCOUNT: checks the file system in FOLDER/image, lets it fill that file, and mounts it for ACCOUNT."""

from __future__ import annotations

import os
import sys

from colonnade.onhost.lib.commands import call, output


def file_system_size(header: str) -> int:
    """Returns the bytes of a file system, from the output of `dumpe2fs -h`."""
    fields = {name: value for name, _, value in (line.partition(":") for line in header.splitlines())}
    return int(fields["Block count"]) * int(fields["Block size"])


def check(*arguments: str) -> None:
    """Checks the file system with e2fsck, and lets it make safe repairs."""
    # Status 1 says that e2fsck has repaired something, as after a power cut.
    if (status := call("e2fsck", "-p", *arguments, check=False).returncode) not in (0, 1):
        sys.exit(status)


def main(folder: str, account: str) -> None:
    image, mount, files = f"{folder}/image", f"{folder}/mount", f"{folder}/mount/files"
    if os.path.ismount(mount):
        call("umount", mount)
    # With one device for the file, e2fsck refuses while the file system is still mounted anywhere.
    device = output("losetup", "--find", "--show", "--nooverlap", image)
    try:
        call("losetup", "--set-capacity", device)
        check(device)
        if file_system_size(output("dumpe2fs", "-h", device)) < os.path.getsize(image):
            check("-f", device)
            call("resize2fs", device)
        # To initialise the inode tables would punch holes into the file, and give up room that is reserved.
        call("mount", "-o", "nosuid,nodev,noinit_itable", device, mount)
    finally:
        # A device that is mounted stays until it is unmounted.
        call("losetup", "--detach", device, check=False)
    if not os.path.isdir(files):
        os.mkdir(files, 0o700)
    # On the server from which an image was copied, the account may have had another number.
    if output("stat", "-c", "%U", files) != account:
        call("chown", "-R", f"{account}:", files)
