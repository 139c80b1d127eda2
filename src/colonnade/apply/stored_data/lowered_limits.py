"""Limits of the spec below which a daemon deletes data by itself. Pure."""

from __future__ import annotations

import json
from collections.abc import Iterator
from fnmatch import fnmatch

from colonnade.model.sizes import size_in_bytes
from colonnade.model.spec_history import History, Values, applied_values, changes_to
from colonnade.model.stored_data import DataNote
from colonnade.spec.tables.model import sections

EFFECTS = {
    "monitor.keep": "older metrics are deleted",
    "monitor.disk": "the oldest metrics are deleted until the rest fits",
    "base.journal": "the oldest lines of the journals are deleted until the rest fits",
    "web.access_log": "the oldest lines of the access logs are deleted until the rest fits",
    "cache.max_memory": "a cache that has more drops keys, or refuses writes",
    "apps.*.cache.max_memory": "if the cache has more, it drops keys or refuses writes",
}
DAYS = {"d": 1, "w": 7, "y": 365}


def lowered_limits(history: History, values: Values) -> Iterator[DataNote]:
    """Yield a note for each limit that is lower than at the last apply, if the servers remember that apply."""
    applied = applied_values(history)
    for key in changes_to(history, values) if history else ():
        effect = next((effect for pattern, effect in EFFECTS.items() if fnmatch(key, pattern)), None)
        if effect is None:
            continue
        before, after = _value(applied, key), _value(values, key)
        if before and after and _amount(after) < _amount(before):
            yield DataNote(key, f"lowered from {before} to {after}: {effect}")


def _value(values: Values, key: str) -> str | None:
    """Return the stated value or the default. A default that follows the size of the servers is None."""
    if key in values:
        return str(json.loads(values[key]))
    table, _, name = key.partition(".")
    return sections()[table].model_fields[name].default if table in sections() else None


def _amount(value: str) -> float:
    """Return days or bytes. Zero means that there is no limit."""
    amount = int(value[:-1]) * DAYS[value[-1]] if value[-1] in DAYS else size_in_bytes(value)
    return amount or float("inf")
