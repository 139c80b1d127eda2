"""What a server knows of its site's role in a pair: whether it stands by, and how far a takeover has come."""

from __future__ import annotations

import os
from typing import TypedDict

from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.standby_paths import CHOSEN, FOLLOWS, STANDS_BY, UNFINISHED_TAKEOVER
from colonnade.onhost.steps.release_state import text
from colonnade.onhost.steps.takeover_record import Takeover, read_local


class ServerRole(TypedDict):
    knows_partner: bool
    """An apply has installed the program that stops the site here."""
    takeover: Takeover | None
    stage: str
    is_marked: bool
    """The database and the apps do not start."""
    may_take_writes: bool
    follows: bool
    is_chosen: bool
    """A takeover has chosen this server as the primary."""


def read_role(program: str) -> ServerRole:
    return {
        "knows_partner": os.path.exists(program),
        "takeover": read_local(),
        "stage": text(UNFINISHED_TAKEOVER),
        "is_marked": os.path.exists(STANDS_BY),
        "may_take_writes": may_take_writes(),
        "follows": os.path.exists(FOLLOWS),
        "is_chosen": bool(text(CHOSEN)),
    }


def may_take_writes() -> bool:
    """Returns whether the database runs or may start. An interrupted handover has marked a site, and not stopped it."""
    return not os.path.exists(STANDS_BY) or run(["systemctl", "--quiet", "is-active", "patroni"]).returncode == 0
