"""Where the programs for a site with a partner are, and the condition with which a unit rests on a standby."""

from __future__ import annotations

from colonnade.components.shared.rendering import render
from colonnade.model.resources import File
from colonnade.onhost.lib.metrics import path_of
from colonnade.onhost.lib.standby_paths import CONDITION, STANDS_BY, UNITS

ROOT = "/etc/colonnade/standby"
ROLE, PARTNER = f"{ROOT}/role", f"{ROOT}/partner"
WATCH = "colonnade-standby.service"
METRICS = path_of("standby")


def resting_condition(unit: str) -> File:
    """Returns the drop-in of a service, or of a template, that does not start while the site stands by."""
    return File(f"{UNITS}/{unit}.d/{CONDITION}", render("standby", f"{UNITS}/{CONDITION}", mark=STANDS_BY, watch=WATCH))
