"""Problems of tables and indexes, in each database."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any

from colonnade.components.patroni.diagnostics import advice
from colonnade.components.patroni.diagnostics.holders import holders_of
from colonnade.components.patroni.diagnostics.query import rows
from colonnade.model.diagnostic import DAY, Answer, Problem
from colonnade.model.scripts import sql_script
from colonnade.model.site import Site
from colonnade.onhost.lib.sizes import format_size

INDEXES = sql_script("components/patroni", "invalid-indexes")
# What REINDEX CONCURRENTLY leaves behind when it fails.
LEFTOVER = re.compile(r'_cc(new|old)\d*"?$')

COLLATIONS = sql_script("components/patroni", "changed-collations")

DEAD_ROWS = sql_script("components/patroni", "dead-rows")

BLOAT = sql_script("components/patroni", "bloat")

INTEGER_KEYS = sql_script("components/patroni", "integer-keys")
# Of a key's values. No history says how fast the rest goes, and the repair needs planning.
URGENT = 0.95
LARGEST_BIGINT = (1 << 63) - 1


def read_indexes(site: Site, answer: Answer) -> Iterable[Problem]:
    """Yields a problem for each invalid index in the answer, with the command that drops or rebuilds it."""
    for row in rows(answer.text):
        index, database = row["index"], row["database"]
        text = f"index {index} is invalid: it costs every write and serves no query"
        if LEFTOVER.search(index):
            yield Problem(text, advice.on_primary(site, database, f"DROP INDEX CONCURRENTLY {index}"))
            continue
        hint = advice.on_primary(site, database, f"REINDEX INDEX CONCURRENTLY {index}")
        if definition := row["partitioned"]:
            # REINDEX gives no index to a partition that lacks one.
            anew = f"DROP INDEX {index}; {definition.replace(' ON ONLY ', ' ON ', 1)}"
            hint = f"this locks the table: {advice.on_primary(site, database, anew)}"
        if row["unique_keys"]:
            listing = advice.on_primary(site, database, _duplicates(row))
            hint = f"correct the duplicates that this lists: {listing}; then {hint}"
        yield Problem(text, hint)


def _duplicates(index: Mapping[str, Any]) -> str:
    """Returns the query for the keys that keep a unique index from being built."""
    keys = index["unique_keys"]
    conditions = [index["predicate"], None if index["nulls_conflict"] else f"({keys}) IS NOT NULL"]
    where = " AND ".join(filter(None, conditions)) or "true"
    return f"SELECT {keys}, count(*) FROM {index['table']} WHERE {where} GROUP BY {keys} HAVING count(*) > 1"  # noqa: S608


def read_collations(site: Site, answer: Answer) -> Iterable[Problem]:
    """Yields a problem for each collation in the answer whose version has changed."""
    for row in rows(answer.text):
        name, database = row["collation"], row["database"]
        refresh = f"ALTER COLLATION {name} REFRESH VERSION"
        if name == "default":
            refresh = f"ALTER DATABASE {advice.identifier(database)} REFRESH COLLATION VERSION"
        text = f"text sorts differently since an update: indexes of {database} may miss rows (collation {name})"
        repair = advice.on_primary(site, database, "REINDEX DATABASE", refresh)
        yield Problem(text, f"this locks one table after the other: {repair}", 0)


def read_dead_rows(site: Site, answer: Answer) -> Iterable[Problem]:
    """Yields a problem for each table whose many dead rows vacuum could not remove, or has not looked at for a day."""
    for row in (row for row in rows(answer.text) if "table" in row):
        database = row["database"]
        text = f"vacuum does not get through table {row['table']}: {row['dead'] / 1e6:.1f} million dead rows"
        yesterday = answer.now - DAY
        vacuumed = row["vacuumed"] or yesterday
        # What has begun after the last vacuum cannot have held that vacuum back.
        holders = (holder for holder in holders_of(site, answer.texts) if holder.since < vacuumed)
        if holder := next((holder for holder in holders if holder.keeps_rows_of(database)), None):
            yield Problem(f"{text}, because of {holder.name}", holder.remedy)
        elif vacuumed <= yesterday:
            yield Problem(text, advice.on_primary(site, database, f"VACUUM (VERBOSE) {row['table']}"))


def read_bloat(site: Site, answer: Answer) -> Iterable[Problem]:
    """Yields a problem for each table in the answer that takes much more space than its rows."""
    for row in rows(answer.text):
        text = f"table {row['table']} takes {format_size(row['size'])} for {format_size(row['needed'])} of rows"
        repair = advice.on_primary(site, row["database"], f"VACUUM (FULL, ANALYZE) {row['table']}")
        yield Problem(text, f"this locks the table: {repair}")


def read_integer_keys(site: Site, answer: Answer) -> Iterable[Problem]:
    """Yields a problem for each integer key in the answer that is running out and can be widened to bigint."""
    for row in rows(answer.text):
        table, column = row["table_name"], row["column_name"]
        end = min(row["column_end"], row["sequence_end"])
        left = max(0, end - row["used"])
        text = f"the key {table}.{column} has {left:,} of its {end:,} values left; after the last, inserts fail"
        repairs = []
        if row["sequence_end"] < LARGEST_BIGINT:
            repairs.append(f"ALTER SEQUENCE {row['sequence_name']} AS bigint NO MAXVALUE")
        if row["column_end"] < LARGEST_BIGINT:
            repairs.append(f"ALTER TABLE {table} ALTER {column} TYPE bigint")
        if repairs:
            days = 0 if row["used"] >= URGENT * end else None
            warning = "this locks and rewrites the table: " if row["column_end"] < LARGEST_BIGINT else ""
            yield Problem(text, warning + advice.on_primary(site, row["database_name"], *repairs), days)
