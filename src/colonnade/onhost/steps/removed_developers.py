"""Locks out the developers whom the spec no longer has, and ends what they have open or have left running."""

from __future__ import annotations

import glob
import json
import os
from collections.abc import Iterator, Mapping, Sequence
from typing import TypedDict

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.developer_keys import GRANT, REMOVED, ROOT, SERVE, account_name, unit_mark
from colonnade.onhost.lib.files import text_or_empty, write_atomically
from colonnade.onhost.lib.transient_units import stop_units
from colonnade.onhost.lib.unit_names import AppUnit
from colonnade.onhost.steps.app_units import at_work
from colonnade.onhost.steps.detached import TRANSIENT, stop_detached
from colonnade.onhost.steps.logins import end_logins, logins_running, logins_with
from colonnade.onhost.steps.release_state import loaded


class Removed(TypedDict):
    app: str
    name: str
    logins: int
    commands: list[str]
    """The units of `exec` that were stopped."""


def remove_developers(kept: Mapping[str, Sequence[str]], who: str) -> list[Removed]:
    """Removes each granted key that `kept` does not list for its app. `who` is the operator.

    The keys are refused from the first moment, so that no new login takes the site's lock from the apply that follows.
    """
    removed = removed_keys(dict(_granted_keys()), kept)
    write_atomically(REMOVED, json.dumps(removed), 0o600)
    return [_end_work(app, key, name, who) for app, names in removed.items() for key, name in names.items()]


def removed_keys(
    granted: Mapping[str, Mapping[str, str]], kept: Mapping[str, Sequence[str]]
) -> dict[str, dict[str, str]]:
    """Returns, by app and fingerprint, the names of the granted keys that are not kept. A new name removes nobody."""
    removed = {
        app: {key: name for key, name in names.items() if key not in kept.get(app, ())}
        for app, names in granted.items()
    }
    return {app: names for app, names in removed.items() if names}


def _granted_keys() -> Iterator[tuple[str, dict[str, str]]]:
    """Yields each app that has developers here, with their names by fingerprint."""
    for path in sorted(glob.glob(f"{ROOT}/accounts/*/{GRANT}")):
        yield os.path.basename(os.path.dirname(path)), (loaded(path) or {}).get("names", {})


def _end_work(app: str, key: str, name: str, who: str) -> Removed:
    """Ends the key's logins, and then its commands. systemd kills a command after the app's `drain`."""
    # The journal may have dropped the line of an old login, and an idle login runs nothing.
    logins = {*logins_with(key, account_name(app)), *logins_running([SERVE, app, key])}
    end_logins(logins)
    units = _running_units(app, key)
    for unit in units:
        stop_detached(unit.removesuffix(".service"), who)
    if units:
        stop_units(*units)
    if left := _running_units(app, key):
        raise Failed(f"a command of the developer {name} does not end: {left[0]}")
    return {"app": app, "name": name, "logins": len(logins), "commands": [u.removesuffix(".service") for u in units]}


def _running_units(app: str, key: str) -> list[str]:
    """Returns the app's transient units that this key has started, and that have not ended."""
    files = glob.glob(f"{TRANSIENT}/{AppUnit(app, '*').service}")
    marked = (path for path in sorted(files) if unit_mark(key) in text_or_empty(path).splitlines())
    return at_work([os.path.basename(path) for path in marked])
