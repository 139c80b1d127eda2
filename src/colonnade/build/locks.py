"""The lock file of a project, and what it pins as a file that uv installs from."""

from __future__ import annotations

import hashlib
from pathlib import Path

from colonnade.build.project import read_toml
from colonnade.spec import atomic_files

RENEWED_BY = {
    "uv.lock": "uv lock",
    "pylock.toml": "lock again with the tool that wrote it",
    "poetry.lock": "poetry lock",
    "pdm.lock": "pdm lock",
}
"""Lock files, the first one that is there decides, and what brings them up to date."""


def workspace(folder: Path) -> Path:
    """Returns the folder with the uv.lock of which the project is a part, or else the project's own folder."""
    if (folder / "pyproject.toml").is_file() and not (folder / "uv.lock").is_file():
        for parent in (parent for parent in folder.parents if (parent / "uv.lock").is_file()):
            if "workspace" in read_toml(parent / "pyproject.toml").get("tool", {}).get("uv", {}):
                return parent
    return folder


def find_lock(folder: Path) -> Path | None:
    """Returns the lock file of the project in `folder`."""
    places = (workspace(folder) / "uv.lock", *(folder / name for name in RENEWED_BY))
    return next((path for path in places if path.is_file()), None)


def export(folder: Path, lock: Path, cache: Path, python: str) -> Path:
    """Writes what the lock pins for the project and the servers' Python as a requirements file. Returns its path.

    The file is kept until one of them changes.
    """
    project = folder / "pyproject.toml"
    content = lock.read_bytes() + (project.read_bytes() if project.is_file() else b"")
    digest = hashlib.sha256(f"{folder} {lock} {python}".encode() + content).hexdigest()[:16]
    exported = cache / f"lock-{digest}.txt"
    if not exported.is_file():
        # Here, not above: a check of what has not changed must not load a parser of versions and markers.
        from colonnade.build.lock_export import requirements_text

        text = requirements_text(folder, lock, python)
        cache.mkdir(parents=True, exist_ok=True)
        atomic_files.replace(exported, text.encode())
    return exported
