"""Reads how an older release runs the site on this server, as far as the upgrade depends on it."""

from __future__ import annotations

import glob
import re
import time
from typing import TypedDict

from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import text_or_empty
from colonnade.onhost.lib.manifest import load_manifest
from colonnade.onhost.lib.systemd import shown_by_systemd
from colonnade.onhost.lib.unit_names import parse_unit
from colonnade.onhost.steps.background import processes_of
from colonnade.onhost.steps.read import unit_of
from colonnade.upgrade.steps.app_units import older_processes, older_units

PROMETHEUS_CONFIG = "/etc/prometheus/prometheus.yml"
# The default of `settle`.
SETTLE_SECONDS = 10
# Every apply refuses an unfinished restore of the whole site.
MARKS = {"restore --app": "/etc/colonnade/unfinished-restore-of-*", "take-over": "/etc/colonnade/unfinished-takeover"}


class OlderApp(TypedDict):
    """An app that a release before 0.4 has set up. The later releases have kept its defaults."""

    processes: list[str]
    """Those of that time."""
    listening: list[str]
    """The processes that listen on a port here."""
    exiting: list[str]
    """The processes that have exited here within the last seconds."""


class Survey(TypedDict):
    scrapes_every_10_seconds: bool
    older_apps: dict[str, OlderApp]
    unfinished: list[str]
    """The operations whose marks the server has. Only the release that has written a mark can go on from it."""


def survey_server(apps: list[str]) -> Survey:
    """Returns the server's survey. Changes nothing."""
    return {
        "scrapes_every_10_seconds": "global:\n  scrape_interval: 10s\n" in text_or_empty(PROMETHEUS_CONFIG),
        "older_apps": {app: older for app in apps if (older := _older_app(app))},
        "unfinished": [operation for operation, pattern in MARKS.items() if glob.glob(pattern)],
    }


def _older_app(app: str) -> OlderApp | None:
    manifest = load_manifest()
    if (names := older_processes(app, manifest)) is None:
        return None
    units = [unit for unit in {*older_units(app, manifest["units"]), *processes_of(app)} if parse_unit(unit).is_process]
    return {
        "processes": names,
        "listening": sorted({parse_unit(unit).name for unit in _listening_units() if unit in units}),
        "exiting": sorted({parse_unit(unit).name for unit in _exiting_units(units)}),
    }


def _listening_units() -> set[str]:
    """Returns the units that have a listening TCP socket."""
    return {unit_of(int(process)) for process in re.findall(r"pid=(\d+)", run(["ss", "-Hltnp"]).stdout)}


def _exiting_units(units: list[str]) -> list[str]:
    """Returns the units that systemd has restarted, and that have not stayed up since."""
    states, since = shown_by_systemd(units, "NRestarts,ActiveExitTimestampMonotonic"), time.monotonic() - SETTLE_SECONDS
    return [
        unit
        for unit, state in states.items()
        if int(state.get("NRestarts") or 0) and int(state["ActiveExitTimestampMonotonic"]) / 1e6 > since
    ]
