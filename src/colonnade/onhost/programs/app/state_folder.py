"""The folder `$COLONNADE_STATE` of a process with `once`: a small file system in memory that outlives a deploy."""

from __future__ import annotations

import os
import subprocess

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.systemd import warn
from colonnade.onhost.lib.unit_names import parse_unit

FOLDERS = "/run/colonnade-states"
INSIDE = "/run/colonnade-state"
OPTIONS = "size=16M,nr_inodes=1k,mode=1777,nosuid,nodev,noexec"
TIMEOUT = 20


def state_options(unit: str, *, is_current: bool) -> tuple[str, ...]:
    """Mounts the process's folder, and returns the options of systemd-run that give the folder to the process.

    A folder that is not current is replaced by an empty folder: with old times, a scheduler would repeat its tasks.
    """
    app, process, _ = parse_unit(unit)
    folder = f"{FOLDERS}/{app}.{process}"
    # Only root passes the folder above, so no other app reaches this folder.
    mount = ("--collect", "--type=tmpfs", f"--options={OPTIONS}", "--property=DirectoryMode=0700", "tmpfs")
    try:
        if os.path.ismount(folder) and not is_current:
            output_of("systemd-mount", "--umount", folder, timeout=TIMEOUT)
        if not os.path.ismount(folder):
            output_of("systemd-mount", *mount, folder, timeout=TIMEOUT)
    except subprocess.SubprocessError as error:
        warn(f"{process}: starts without COLONNADE_STATE: {error}")
        return ()
    return (f"--property=BindPaths={folder}:{INSIDE}", f"--setenv=COLONNADE_STATE={INSIDE}")
