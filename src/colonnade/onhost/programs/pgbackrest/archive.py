"""Returns on the primary when everything that is committed now is in the archive.

Prints where those commits end: the timeline and the position in the WAL.
"""

from __future__ import annotations

import os
import sys
import time

from colonnade.onhost.lib.commands import output
from colonnade.onhost.lib.files import remove
from colonnade.onhost.lib.own_files import beside_launcher, read_settings
from colonnade.onhost.lib.postgres import psql
from colonnade.onhost.lib.repository import run_pgbackrest
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.programs.pgbackrest.commands import log
from colonnade.onhost.programs.pgbackrest.settings import FILE, Settings

END = "SELECT substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8), pg_current_wal_insert_lsn()"
# Recovery finds the end of what it is to restore by a commit behind it.
COMMIT = "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'colonnade', 'archived up to here')"


def main() -> None:
    settings: Settings = read_settings(beside_launcher(FILE))
    ask = (*AS_POSTGRES, *psql("-F", " ", "-c", sockets=settings["sockets"]))
    log(output(*ask, END))
    output(*ask, COMMIT)
    last = output(*ask, "SELECT pg_walfile_name(pg_switch_wal())")
    for _ in range(300):
        if output(*ask, "SELECT last_archived_wal FROM pg_stat_archiver", check=False) >= last:
            require_in_archive(settings, last)
            return
        time.sleep(0.2)
    journal = output("journalctl", "-u", "patroni", "-o", "cat", "-n", "100", "--no-pager", check=False).splitlines()
    reason = next((line for line in reversed(journal) if "archive" in line.lower()), "")
    sys.exit(f"the archive does not take {last}: {reason}")


def require_in_archive(settings: Settings, segment: str) -> None:
    """Fetches the segment. When too much WAL waits, pgBackRest drops it, and PostgreSQL counts it as archived."""
    copy = f"{settings['spool']}/archived-{os.getpid()}"
    pgbackrest = ("pgbackrest", f"--stanza={settings['stanza']}", "--no-archive-async", "--io-timeout=5")
    fetched = run_pgbackrest(*AS_POSTGRES, *pgbackrest, "archive-get", segment, copy, timeout=None)
    remove(copy)
    if fetched.returncode:
        os.write(2, fetched.stdout + fetched.stderr)
        sys.exit(f"{segment} is not in the archive: it was dropped because too much WAL was waiting, or cannot be read")
