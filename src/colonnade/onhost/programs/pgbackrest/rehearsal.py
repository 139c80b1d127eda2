"""Restores all of the archive beside the running database, as a copy to which app servers can write.

`rehearsal start ADDRESS` makes the copy, which listens at that address. `rehearsal stop` removes it.
"""

from __future__ import annotations

import os
import sys

from colonnade.onhost.programs.pgbackrest.replay import begin_program
from colonnade.onhost.programs.pgbackrest.sandbox import Copy


def main(*words: str) -> None:
    copy = Copy(begin_program(), "rehearsal")
    match words:
        case ["start", address]:
            start(copy, address)
        case ["stop"]:
            copy.remove()
        case _:
            sys.exit("usage: rehearsal start ADDRESS|stop")


def start(copy: Copy, address: str) -> None:
    """Restores the newest state as a copy that listens on `address`. A timer stops the copy after two days."""
    port, data = copy.settings["rehearsal_port"], copy.settings["data"]
    os.environ["PGPORT"] = str(port)
    copy.lock()
    with copy.removed_after_failure():
        copy.remove()
        # In case the operator's command does not get to its end.
        copy.remove_after(days=2)
        logins = {"hba_file": f"{data}/pg_hba.conf", "ident_file": f"{data}/pg_ident.conf"}
        copy.restore_newest(listen_addresses=address, port=port, ssl="on", autovacuum="off", **logins)
