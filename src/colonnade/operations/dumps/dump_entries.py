"""Decides who loads each entry of a dump of the site's own database, and when. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

ENTRY = re.compile(r"(?P<number>\d+); (?P<id>\d+ \d+) (?P<what>.*)")
"""A line of `pg_restore --list`, such as `215; 1259 16386 TABLE public orders web`. It ends with the owner."""
SUPERUSER = "postgres"
# Only a superuser can announce a type, and the entry has no id.
SHELL_TYPE = "SHELL TYPE "
# They would refuse or change rows.
AFTER_ROWS = ("CHECK CONSTRAINT ", "TRIGGER ", "ROW SECURITY ")
# These statements call no function of the app, and may name objects of extensions or of pg_catalog.
# An event trigger comes last too, so that it does not fire during the load.
LAST = ("ACL ", "DEFAULT ACL ", "COMMENT ", "SECURITY LABEL ", "USER MAPPING ", "PUBLICATION ", "EVENT TRIGGER ")


class Batch(NamedTuple):
    """Consecutive entries that one role loads."""

    role: str
    numbers: list[str]


@dataclass
class Entries:
    first: list[Batch] = field(default_factory=list)
    """In the dump's order. The superuser loads the objects of superusers, and the app's user all others."""
    after_rows: list[Batch] = field(default_factory=list)
    last: list[str] = field(default_factory=list)
    """The numbers of the entries that the superuser loads after all others."""

    def numbers_of(self, role: str) -> list[str]:
        return [number for batch in self.first if batch.role == role for number in batch.numbers]


def sort_entries(
    listing: str, app: str, superusers: Collection[str], schemas: Collection[str], loaders: Mapping[str, str]
) -> Entries:
    """Sorts the lines of `pg_restore --list`. The new database has `schemas` already.

    `loaders` has the role that loads an object whatever its owner, by an id such as `1259 16386`.
    """
    entries = Entries()
    owners = tuple(f" {role}" for role in superusers)
    created = {f"SCHEMA - {name}" for name in schemas}
    for entry in filter(None, map(ENTRY.fullmatch, listing.split("\n"))):
        number, what = entry["number"], entry["what"]
        if what.startswith(LAST):
            entries.last.append(number)
        elif what.rpartition(" ")[0] not in created:
            batches = entries.after_rows if what.startswith(AFTER_ROWS) else entries.first
            usual_role = SUPERUSER if what.endswith(owners) or what.startswith(SHELL_TYPE) else app
            _append(batches, loaders.get(entry["id"], usual_role), number)
    return entries


def _append(batches: list[Batch], role: str, number: str) -> None:
    """Appends the entry to the last batch, or to a new batch if the role differs."""
    if not batches or batches[-1].role != role:
        batches.append(Batch(role, []))
    batches[-1].numbers.append(number)
