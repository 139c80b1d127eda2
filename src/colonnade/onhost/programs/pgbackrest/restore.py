"""Replaces the data of this server by an earlier state, while Patroni is stopped.

    restore [--new-identity] [--reach SEGMENT] OPTIONS

The options are pgBackRest's. --target-action=promote makes data for the next primary, and --target-action=shutdown for
a replica. --reach fails unless replay gets to that segment. --new-identity shuts all other servers out of the
repository.
"""

from __future__ import annotations

import argparse
import os
import re
import struct
import sys
import time
from collections.abc import Iterable

from colonnade.onhost.lib.commands import call, succeeds
from colonnade.onhost.lib.files import remove
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.lib.wal import history_name, number_of, parse_position, segment_at
from colonnade.onhost.programs.pgbackrest.alone import OwnData, require_no_patroni
from colonnade.onhost.programs.pgbackrest.commands import log
from colonnade.onhost.programs.pgbackrest.replay import begin_program
from colonnade.onhost.programs.pgbackrest.storage import refused_write

PGBACKREST = (*AS_POSTGRES, "pgbackrest")


def main() -> None:
    parser = argparse.ArgumentParser(allow_abbrev=False)
    parser.add_argument("--new-identity", action="store_true")
    parser.add_argument("--reach")
    request, options = parser.parse_known_args()
    is_replica = "--target-action=shutdown" in options
    data = OwnData(begin_program())
    require_no_patroni()
    # Left by a PostgreSQL that was killed: only Patroni would have started another.
    remove(f"{data.folder}/postmaster.pid")
    data.restore_files("--delta", *options)
    # Patroni would put the settings of that time in force.
    remove(f"{data.folder}/patroni.dynamic.json")
    data.recover()
    if data.state() != ("shut down in recovery" if is_replica else "shut down"):
        sys.exit("PostgreSQL has ended before the target")
    if is_replica:
        # A replica would replay what is beyond the moment. It gets the last segment from the primary instead.
        wal, end = f"{data.folder}/pg_wal", parse_position(data.control("Minimum recovery ending location"))
        remove(*(f"{wal}/{name}" for name in segments_from(end, os.listdir(wal))))
        return
    if request.reach:
        data.require_replayed(request.reach)
    fetch_histories(data)
    if request.new_identity:
        renew_identity(data)


def segments_from(position: int, names: Iterable[str]) -> list[str]:
    """Returns the segments of any timeline that have this position, or later ones."""
    return [name for name in names if re.fullmatch("[0-9A-F]{24}", name) and number_of(name) >= segment_at(position)]


def fetch_histories(data: OwnData) -> None:
    """Fetches the history of every timeline: replicas ask also for the timelines that restores have left behind."""
    for name in map(history_name, range(2, int(data.control("Latest checkpoint's TimeLineID")) + 1)):
        if not os.path.exists(path := f"{data.folder}/pg_wal/{name}"):
            # The archive lacks the histories from the time when a partner served.
            call(*PGBACKREST, data.stanza, "archive-get", name, path, check=False)


def renew_identity(data: OwnData) -> None:
    """Shuts all other servers out of the repository, unless the repository takes no writes."""
    if (refused := refused_write()) == "put":
        log("warning: the bucket takes no writes, so the old servers are not shut out of it: keep them off")
        return
    if refused:
        sys.exit("the bucket refuses to delete a file: check the rights of its key")
    change_identifier(data)


def change_identifier(data: OwnData) -> None:
    """Gives the database a new system identifier, as pg_createsubscriber does, and makes it the repository's database.

    pgBackRest then refuses WAL and backups from servers with the former identifier, whichever programs they run.
    """
    # pg_resetwal would discard the WAL that a crashed database still needs.
    if data.state() != "shut down":
        sys.exit("PostgreSQL has not shut down cleanly")
    with open(f"{data.folder}/global/pg_control", "r+b") as control:
        control.write(struct.pack("=Q", int(time.time() * 2**32)))
    # Forced, because the file's checksum is wrong now.
    if not succeeds(*AS_POSTGRES, f"{data.bin}/pg_resetwal", "--force", data.folder, capture_output=True):
        sys.exit("pg_resetwal has failed")
    # It leaves wal_level=minimal, with which Patroni could not start the database.
    if not data.run_postgres():
        sys.exit("PostgreSQL does not start with its new identifier")
    data.upgrade_stanza()
