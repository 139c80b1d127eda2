"""Finds out on the primary whether the archive has WAL of another history, as after a reset to an earlier disk."""

from __future__ import annotations

import glob
import hashlib
import json
import os
import subprocess
from contextlib import suppress

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.programs.pgbackrest.keeper import Settings

# The name of a history file comes just before the segments of its timeline.
WAL_FILES = "/[0-9A-F]{24}-|[.]history$"
POSITION = "SELECT system_identifier, pg_walfile_name(pg_current_wal_insert_lsn()) FROM pg_control_system()"


def has_other_history(settings: Settings) -> bool:
    """Compares the archive with this server's WAL. False on a replica, and if PostgreSQL or the storage is silent."""
    if os.path.exists(f"{settings['data']}/standby.signal"):
        return False
    try:
        identifiers, checksums = _read_archive(settings)
        # After the archive, because the primary writes on meanwhile.
        identifier, current = output_of("psql", "-AtqX", "-F", " ", "-d", "postgres", "-c", POSITION).split()
    except (subprocess.SubprocessError, ValueError):
        return False
    if int(identifier) != identifiers[-1]:
        return int(identifier) in identifiers
    return max(checksums, default="") >= current or _waits_with_other_content(settings["data"], checksums)


def _read_archive(settings: Settings) -> tuple[list[int], dict[str, str]]:
    """Returns the system identifiers of all databases, and the SHA-1 of each segment of the last database."""
    pgbackrest = ("pgbackrest", f"--config={settings['config']}", f"--stanza={settings['stanza']}")
    (info,) = json.loads(output_of(*pgbackrest, "--output=json", "info"), strict=False)
    *_, last = info["db"]
    folder = f"archive/{settings['stanza']}/{last['version']}-{last['id']}"
    checksums = {}
    for path in output_of(*pgbackrest, "repo-ls", "--recurse", f"--filter={WAL_FILES}", folder).split():
        segment, _, rest = os.path.basename(path).partition("-")
        checksums[segment] = rest.partition(".")[0]
    return [database["system-id"] for database in info["db"]], checksums


def _waits_with_other_content(data: str, checksums: dict[str, str]) -> bool:
    """Returns whether the archive has another segment under the name of the oldest segment that waits."""
    mark = min(glob.glob(f"{data}/pg_wal/archive_status/{'?' * 24}.ready"), default="")
    segment = os.path.basename(mark).removesuffix(".ready")
    if segment in checksums:
        with suppress(FileNotFoundError), open(f"{data}/pg_wal/{segment}", "rb") as file:
            # Once the mark is gone, PostgreSQL may reuse the file.
            return hashlib.file_digest(file, "sha1").hexdigest() != checksums[segment] and os.path.exists(mark)
    return False
