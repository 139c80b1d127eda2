"""Restores an earlier state beside the running database, to be read.

`beside start OPTIONS` makes the copy, with pgBackRest's options, and prints its moment. `beside stop` removes it.
"""

from __future__ import annotations

import sys

from colonnade.onhost.programs.pgbackrest.commands import log
from colonnade.onhost.programs.pgbackrest.replay import begin_program
from colonnade.onhost.programs.pgbackrest.sandbox import Copy

MOMENT = "SELECT coalesce(pg_last_xact_replay_timestamp()::text, 'before ' || '{checkpoint}'::timestamptz)"
# TimescaleDB's jobs would go on deleting old rows.
READ_ONLY = {"default_transaction_read_only": "on", "autovacuum": "off", "timescaledb.max_background_workers": 0}


def main(*words: str) -> None:
    copy = Copy(begin_program(), "beside")
    match words:
        case ["start", *options]:
            copy.lock()
            # Nobody must read a copy that has not reached its moment.
            with copy.removed_after_failure():
                copy.remove()
                # A paused copy would keep the locks of the transactions that were open at the moment.
                copy.restore(*options, "--target-action=promote")
                checkpoint = copy.control("Time of latest checkpoint")
                copy.replay(**READ_ONLY)
                # A new start forgets the time of the last commit.
                moment = copy.ask(MOMENT.format(checkpoint=checkpoint))
                copy.make_room_for_dump(**READ_ONLY)
                # Nobody needs it for longer, and it takes room.
                copy.remove_after(days=1)
                log(moment)
        case ["stop"]:
            copy.remove()
        case _:
            sys.exit("usage: beside start OPTIONS|stop")
