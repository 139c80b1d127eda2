"""Finds what belongs to the running program: its settings beside its launcher, and the SQL in its archive."""

from __future__ import annotations

import json
import os
import sys
from typing import Any


def launcher() -> str:
    """Returns the path by which this program was started, such as /etc/colonnade/patroni/heal."""
    return os.path.abspath(sys.argv[0])


def beside_launcher(name: str) -> str:
    return os.path.join(os.path.dirname(launcher()), name)


def read_settings(path: str = "") -> Any:
    """Returns the JSON that the program's component wrote, by default from `LAUNCHER.json`.

    Both sides name the same TypedDict: `settings: Settings = read_settings()`.
    """
    with open(path or f"{launcher()}.json") as file:
        return json.load(file)


def read_sql(module: str, name: str) -> str:
    """Returns the text of a file beside a module. The module passes its `__name__`.

    Call it while the module loads: a later `apply` removes the archive of a program that still runs.
    """
    loaded = sys.modules[module]
    data: bytes = loaded.__loader__.get_data(os.path.join(os.path.dirname(loaded.__file__), name))  # type: ignore[union-attr, type-var, arg-type]
    return data.decode()
