"""Keeps each replaced key as a secret of its own: an app or a backup may have encrypted data with it. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from itertools import count

from colonnade.components.pgbackrest.api import PASSPHRASE
from colonnade.model.app import App

FORMER = "FORMER_"
KEYS = ("SECRET_KEY", PASSPHRASE)
"""The secrets that an operator can set, and that are known to be keys."""


def has_generated_key(app: App) -> bool:
    return "SECRET_KEY" not in (*dict(app.env), *app.secrets)


def with_former(values: Mapping[str, str], name: str, keys: Iterable[str]) -> dict[str, str]:
    """Returns the values with these keys too, as FORMER_NAME_1, FORMER_NAME_2 and so on."""
    kept = dict(values)
    for key in keys:
        if not any(other.startswith(FORMER) and value == key for other, value in kept.items()):
            kept[next(free for number in count(1) if (free := f"{FORMER}{name}_{number}") not in kept)] = key
    return kept


def with_changes(values: Mapping[str, str], changes: Mapping[str, str]) -> dict[str, str]:
    """Returns the changed values, with each key that the changes replace."""
    for name in KEYS:
        if name in values and changes.get(name, values[name]) != values[name]:
            values = with_former(values, name, [values[name]])
    return {**values, **changes}


def is_renewable(name: str) -> bool:
    """Returns False for the secrets that must stay as they are after a leak, because they open stored data."""
    return name != PASSPHRASE and not name.startswith(FORMER)
