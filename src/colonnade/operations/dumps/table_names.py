"""Finds the tables that `--table` names. pg_dump alone would fold a name's case, and read it as a pattern. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from difflib import get_close_matches
from typing import NamedTuple

from colonnade.errors import UserError


class TableName(NamedTuple):
    schema: str
    name: str

    def __str__(self) -> str:
        return f"{self.schema}.{self.name}"

    @property
    def quoted(self) -> str:
        """Returns the pattern of pg_dump that matches only this table."""
        return f"{_quoted(self.schema)}.{_quoted(self.name)}"

    def spellings(self) -> set[str]:
        """Returns the name with and without its schema, each part with and without quotes."""
        names = {self.name, _quoted(self.name)}
        return {*names, *(f"{schema}.{name}" for schema in (self.schema, _quoted(self.schema)) for name in names)}


def find_table(typed: str, tables: Sequence[TableName]) -> TableName:
    """Returns the table with exactly this name, or else the table that SQL means by the name without quotes."""
    for spelling in (typed,) if '"' in typed else (typed, typed.lower()):
        named = [table for table in tables if spelling in table.spellings()]
        match [table for table in named if table.schema == "public"] or named:
            case [table]:
                return table
            case [_, *_] as several:
                names = " or ".join(table.quoted for table in several)
                raise UserError("--table", f"several tables are called {typed}", f"add the schema: {names}")
    by_folded_name = {table.name.lower(): table for table in tables}
    near = [str(by_folded_name[name]) for name in get_close_matches(typed.lower().rpartition(".")[2], by_folded_name)]
    hint = f"did you mean {' or '.join(near)}?" if near else "if it was dropped before, restore an earlier time"
    raise UserError("--table", f"the copy has no table {typed}", hint)


def _quoted(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'
