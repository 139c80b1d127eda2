"""What each command may do. A test fails for a command without a row. This module imports nothing of colonnade."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Flag, auto


class May(Flag):
    CONNECT = auto()
    """It needs the site's servers. `lab` and `try` have their own."""
    RECORD = auto()
    """`colonnade events` lists it, because it changes the site or opens its data."""
    HIDE_ARGUMENTS = auto()
    """Its arguments can hold passwords, so its event has only harmless options."""
    LOCK = auto()
    """It takes the site's lock under its own name."""
    DURING_RESTORE = auto()
    """It gets the lock while a restore is unfinished, because it starts no database and runs no migration."""
    ON_STANDBY = auto()
    """It works on a site that stands by, because it needs no primary and no app."""
    CHANGE_ROLE = auto()
    """It finds out by itself which site serves."""
    OTHER_VERSION = auto()
    """It works on a site that runs another version of colonnade, because it upgrades the site or shows the upgrade."""
    PASS_OPTIONS = auto()
    """It runs another program, for which a `-y` would be meant."""
    PROMPT = auto()
    """It or sudo may ask on the terminal, so only its own waits redraw a line there."""


LOCAL = May(0)
READS = May.CONNECT
ACTS = May.CONNECT | May.RECORD
CHANGES = ACTS | May.LOCK

COMMANDS = {
    "init": LOCAL,
    "try": May.PROMPT,
    "check": May.ON_STANDBY,
    "explain": LOCAL,
    "schema": LOCAL,
    **{f"secrets {verb}": May.PROMPT for verb in ("set", "import")},
    **{f"secrets {verb}": LOCAL for verb in ("get", "pull", "list", "unset", "merge")},
    **{f"secrets {verb}": LOCAL for verb in ("key", "share", "unshare", "operators")},
    "secrets accept-older": May.CONNECT | May.ON_STANDBY,
    "secrets rotate": CHANGES,
    "operators line": LOCAL,
    "operators remove": ACTS | May.ON_STANDBY,
    "plan": READS | May.ON_STANDBY | May.OTHER_VERSION,
    "apply": CHANGES | May.ON_STANDBY | May.OTHER_VERSION,
    "scale": ACTS | May.PROMPT,
    "drain": CHANGES | May.DURING_RESTORE,
    "undrain": CHANGES | May.DURING_RESTORE,
    "patch": CHANGES | May.ON_STANDBY,
    "deploy": CHANGES,
    "rollback": CHANGES,
    "restart": CHANGES,
    "releases": READS,
    "exec": ACTS | May.HIDE_ARGUMENTS | May.PASS_OPTIONS,
    "run-once": ACTS,
    "maintenance": CHANGES | May.DURING_RESTORE,
    "status": READS | May.ON_STANDBY,
    "top": READS,
    "doctor": READS | May.ON_STANDBY,
    "alerts test": ACTS | May.ON_STANDBY,
    "logs": READS | May.ON_STANDBY,
    "events": READS | May.ON_STANDBY,
    "trace": READS,
    "dashboard": READS | May.ON_STANDBY,
    "backup list": READS,
    "backup now": ACTS,
    "backup verify": ACTS,
    "backup sheet": May.RECORD | May.ON_STANDBY,
    "restore": CHANGES | May.DURING_RESTORE,
    "recover": CHANGES,
    "psql": ACTS | May.HIDE_ARGUMENTS | May.PASS_OPTIONS,
    "db import": CHANGES | May.HIDE_ARGUMENTS,
    "db follow": CHANGES | May.HIDE_ARGUMENTS,
    **{f"db {verb}": ACTS for verb in ("export", "copy", "start-jobs", "make-room", "tunnel", "reader")},
    "uploads import": ACTS,
    "uploads export": ACTS,
    "delete-data": CHANGES,
    "stand-by": CHANGES | May.ON_STANDBY | May.CHANGE_ROLE,
    "take-over": CHANGES | May.ON_STANDBY | May.CHANGE_ROLE,
    "lab up": May.RECORD | May.PROMPT,
    **{f"lab {verb}": May.PROMPT for verb in ("down", "ps", "stop", "pause", "start", "cut", "heal")},
    "drill list": LOCAL,
    "drill run": CHANGES | May.PROMPT,
}
CONNECTING_OPTIONS = {"check": ("--connect", "--live"), "backup sheet": ("--kept",)}


def find_command(words: Sequence[str]) -> tuple[str, May]:
    """Returns the name and the row of the command with which the words begin.

    Words without a row, such as `drill NAME` as the holder of the lock, get no exception from any rule.
    """
    name = next((name for name in (" ".join(words[:2]), *words[:1]) if name in COMMANDS), None)
    return (name, COMMANDS[name]) if name else (" ".join(words[:1]), ACTS)


def connects(words: Sequence[str]) -> bool:
    """Returns whether the command line needs the site's servers."""
    name, may = find_command(words)
    return May.CONNECT in may or any(option in words for option in CONNECTING_OPTIONS.get(name, ()))
