"""Downloads the packages of requirements.lock for a container that has another Python and no network."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path
from tempfile import NamedTemporaryFile

from packaging.requirements import Requirement


def pins_for(python_version: str, lock: str) -> list[str]:
    """Returns the lock's pins that this version of Python installs, each with its hashes and without its marker.

    Even with `--python-version`, pip judges a marker by the Python that runs pip.
    """
    minor_version = ".".join(python_version.split(".")[:2])
    python = {"python_version": minor_version, "python_full_version": python_version}
    pins = []
    for line in lock.replace("\\\n", "").splitlines():
        if line.lstrip().startswith("#"):
            continue
        pin, *hashes = line.split("--hash=")
        requirement = Requirement(pin)
        if requirement.marker is None or requirement.marker.evaluate(python):
            options = [f"--hash={digest.strip()}" for digest in hashes]
            pins.append(" ".join([f"{requirement.name}{requirement.specifier}", *options]))
    return pins


def download_pinned(python_version: str, lock: Path, folder: Path) -> None:
    """Puts the lock's packages for this version of Python into the folder."""
    with NamedTemporaryFile("w") as pins:
        pins.write("\n".join(pins_for(python_version, lock.read_text())))
        pins.flush()
        pip = [sys.executable, "-m", "pip", "--disable-pip-version-check", "-q", "-q"]
        options = ["--no-deps", f"--python-version={python_version}", f"--dest={folder}"]
        subprocess.run([*pip, "download", *options, "-r", pins.name], check=True)
