"""Begins a new archive for the data that this server has. The former archive and its backups stay.

`new-archive check` fails unless the repositories take writes and know this database. It changes nothing.
`new-archive begin` gives the database a new system identifier, while Patroni is stopped. It may be repeated.
"""

from __future__ import annotations

import json
import os
import sys

from colonnade.onhost.lib.commands import call
from colonnade.onhost.programs.pgbackrest.alone import OwnData, require_no_patroni
from colonnade.onhost.programs.pgbackrest.commands import pgbackrest_output
from colonnade.onhost.programs.pgbackrest.replay import begin_program
from colonnade.onhost.programs.pgbackrest.restore import PGBACKREST, change_identifier
from colonnade.onhost.programs.pgbackrest.storage import refused_write


def main(*words: str) -> None:
    data = OwnData(begin_program())
    if os.path.exists(f"{data.folder}/standby.signal"):
        sys.exit("this server has a replica")
    match words:
        case ["check"]:
            check(data)
        case ["begin"]:
            begin(data)
        case _:
            sys.exit("usage: new-archive check|begin")


def check(data: OwnData) -> None:
    """Exits with a reason unless a new archive can begin for this server's data."""
    if refused_write() == "put":
        sys.exit("the storage of the backups takes no writes: check its quota and the rights of its key")
    (info,) = json.loads(pgbackrest_output(*PGBACKREST, data.stanza, "--repo=1", "--output=json", "info"), strict=False)
    identifiers = [database["system-id"] for database in info["db"]]
    if not identifiers:
        sys.exit("there is no archive that can be read: colonnade backup now")
    if int(data.control("Database system identifier")) not in identifiers:
        sys.exit("the backups are those of another database; to bring it back: colonnade restore --from-nothing")


def begin(data: OwnData) -> None:
    """Gives the stopped database a new system identifier, so that its WAL goes into a new archive."""
    require_no_patroni()
    data.finish_crash_recovery()
    data.prepared = data.demanded("max_prepared_transactions")
    # pgBackRest would take its notes on the former archive's segments for answers of the new archive.
    call("find", data.settings["spool"], "-path", "*/out/*", "-delete")
    change_identifier(data)
