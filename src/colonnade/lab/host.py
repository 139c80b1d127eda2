"""Running this computer's own tools."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from colonnade.errors import UserError
from colonnade.onhost.lib.sizes import format_size

Log = Callable[[str], None]
"""Takes one short line of progress."""

USE_A_VM = "run the lab in a virtual machine with Debian 13: docs/lab.md"
ADMIN_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def run(*argv: str) -> str:
    """Runs a command, and returns its output. Raises UserError with what it printed if it fails."""
    done = attempt(*argv)
    if done.returncode:
        raise UserError(argv[0], f"failed: {' '.join(argv)}", detail=done.stderr or done.stdout)
    return done.stdout


def attempt(*argv: str) -> subprocess.CompletedProcess[str]:
    """Runs a command, and returns its result even if it fails or does not exist."""
    try:
        return subprocess.run(argv, capture_output=True, text=True, env=environment(), check=False)
    except FileNotFoundError as error:
        return subprocess.CompletedProcess(argv, 127, "", str(error))


def environment(**extra: str) -> dict[str, str]:
    """Returns the environment for this computer's tools. A user's own PATH may lack sbin, where most of them are."""
    return {**os.environ, "PATH": f"{os.environ.get('PATH', '')}:{ADMIN_PATH}", "LC_ALL": "C.UTF-8", **extra}


@contextmanager
def usual_umask() -> Iterator[None]:
    """Sets the umask 022 during the block.

    With a stricter mask, a machine's daemons could not read its files, nor a user's commands the lab's records.
    """
    before = os.umask(0o022)
    try:
        yield
    finally:
        os.umask(before)


def require_linux() -> None:
    if sys.platform != "linux":
        raise UserError("lab", "the machines need Linux", USE_A_VM)


def install_hint(packages: Sequence[str]) -> str:
    names = " ".join(packages)
    sudo = "sudo " if "SUDO_USER" in os.environ else ""
    # Fedora has apt as well, since mmdebstrap needs it.
    if is_installed("dnf"):
        names = names.replace("iproute2", "iproute").replace("debian-archive-keyring", "debian-keyring")
        return f"{sudo}dnf install {names}"
    return f"{sudo}apt-get install {names}" if is_installed("apt-get") else f"install {names}, as Debian calls them"


def require_space(folder: Path, needed: int, purpose: str) -> None:
    """Raises UserError unless the disk holding `folder` has `wanted` bytes free."""
    free = shutil.disk_usage(nearest_existing(folder)).free
    if free < needed:
        problem = f"{purpose} needs {format_size(needed)} and only {format_size(free)} are free"
        raise UserError(str(folder), problem, "free some space, or take another lab down")


def fill_machine_id(root: Path = Path("/")) -> None:
    """Gives this computer a machine id if it has none.

    Without one, systemd-nspawn cannot name its links ("No medium found").
    """
    path = root / "etc/machine-id"
    if not path.exists() or path.read_text().strip() in ("", "uninitialized"):
        run("systemd-machine-id-setup", f"--root={root}")


def last_lines(lines: Sequence[str], count: int = 12) -> str:
    return "\n".join(lines[-count:])


def is_installed(tool: str) -> bool:
    return shutil.which(tool, path=environment()["PATH"]) is not None


def nearest_existing(folder: Path) -> Path:
    """Returns the folder, or its nearest parent that exists."""
    return next(path for path in (folder, *folder.parents) if path.exists())
