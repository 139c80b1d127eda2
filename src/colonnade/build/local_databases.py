"""SQLite databases in an app's folder. A release has them only if `.colonnadeignore` keeps them."""

from __future__ import annotations

from pathlib import Path

from colonnade.build.ignore import FILE, deciding, ignored, rules
from colonnade.spec.sqlite_files import sqlite_files


def local_database_note(folder: Path) -> str | None:
    """Returns a note on the first database that no rule names. Only the operator knows whether the app writes to it."""
    for name in (file.relative_to(folder) for file in sqlite_files(folder)):
        own = rules(folder)
        if not deciding(own, name.as_posix(), False) and not any(ignored(own, str(p), True) for p in name.parents[:-1]):
            return (
                f"{name} is not shipped. If the app only reads it, add !{name} to {FILE}; "
                "if it writes there, use DATABASE_URL"
            )
    return None
