"""Finds out on the primary whether the archive has WAL of another history, as after a reset to an earlier disk."""

from __future__ import annotations

import glob
import hashlib
import os
import subprocess
from contextlib import suppress

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.postgres import psql
from colonnade.onhost.lib.wal_archive import WalArchive, folder_of, is_segment
from colonnade.onhost.programs.pgbackrest.keeper import Contents

POSITION = "SELECT system_identifier, pg_walfile_name(pg_current_wal_insert_lsn()) FROM pg_control_system()"


def has_other_history(data: str, contents: Contents) -> bool:
    """Compares the archive with this server's WAL. False on a replica, and if PostgreSQL or the storage is silent."""
    if os.path.exists(f"{data}/standby.signal"):
        return False
    archive = contents.archive
    try:
        # The name of a history file comes just before the segments of its timeline.
        last = max([*archive.histories, *archive.segments(archive.last_folders())], default="")
        # After the archive, because the primary writes on meanwhile.
        identifier, current = output_of(*psql("-F", " ", "-c", POSITION)).split()
        if int(identifier) != contents.identifiers[-1]:
            return int(identifier) in contents.identifiers
        return last >= current or _waits_with_other_content(data, archive)
    except (subprocess.SubprocessError, ValueError):
        return False


def _waits_with_other_content(data: str, archive: WalArchive) -> bool:
    """Returns whether the archive has another segment under the name of the oldest segment that waits."""
    mark = min(glob.glob(f"{data}/pg_wal/archive_status/{'?' * 24}.ready"), default="")
    segment = os.path.basename(mark).removesuffix(".ready")
    files = archive.files(folder for folder in archive.folders if folder == folder_of(segment))
    if checksums := [file[25:].partition(".")[0] for file in files if is_segment(file) and file[:24] == segment]:
        with suppress(FileNotFoundError), open(f"{data}/pg_wal/{segment}", "rb") as file:
            # Once the mark is gone, PostgreSQL may reuse the file.
            return hashlib.file_digest(file, "sha1").hexdigest() != checksums[-1] and os.path.exists(mark)
    return False
