"""What would make a recovery fail: no room for a copy of the database, or too many tables for a dump."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.patroni.diagnostics.query import rows
from colonnade.model.diagnostic import Answer, Problem
from colonnade.model.postgres import Postgres
from colonnade.model.scripts import shell_script, sql_script
from colonnade.onhost.lib.copy_size import room_for_copy
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.programs.pgbackrest.sandbox import DISK

DUMP_LOCKS = sql_script("components/patroni", "dump-locks")
# PostgreSQL takes further locks from its spare shared memory. Measured: up to 1.7 times the table's size.
SPARE_LOCKS = 1.7
# The warning comes while the database can still grow by a tenth.
GROWTH = 1.1
# A new copy replaces these.
COPIES = f"{DISK}/beside"


def measure_room(postgres: Postgres) -> str:
    return shell_script("components/patroni", "room-for-copy", DATA=postgres.data, COPIES=COPIES)


def read_room(answer: Answer) -> Iterable[Problem]:
    """Yields a problem if a copy of the database does not fit on its disk, or soon will not."""
    if not answer.text.strip():
        return
    size, *available = map(int, answer.text.split())
    free, needed = sum(available), room_for_copy(size)
    figures = f"a copy of the database needs {format_size(needed)}, and {format_size(free)} are free"
    hint = "a disk of three times the database's size (docs/sizing.md), or delete old data"
    grown = int(size * GROWTH)
    if free < needed:
        yield Problem(f"no backup can be tested, and no rows or single app restored: {figures}", hint, 0)
    elif free - (grown - size) < room_for_copy(grown):
        yield Problem(f"soon no backup can be tested: {figures}", hint)


def read_dump_locks(answer: Answer) -> Iterable[Problem]:
    """Yields a problem for each database with more tables and sequences than PostgreSQL has locks."""
    for row in rows(answer.text):
        relations, locks = row["relations"], row["per_process"] * row["processes"]
        if relations <= locks:
            continue
        is_certain = relations > SPARE_LOCKS * locks
        effect = f"`db export` and `db copy` {'fail' if is_certain else 'may fail'}"
        text = f"{effect}: {row['database']} has {relations:,} tables and sequences, and PostgreSQL {locks:,} locks"
        wanted = 1 << (2 * relations // row["processes"]).bit_length()
        hint = f"max_locks_per_transaction = {wanted} in [postgres] settings, then colonnade apply"
        yield Problem(text, hint, 0 if is_certain else None)
