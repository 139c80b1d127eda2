"""Reads how an older release runs the site on this server, as far as the upgrade depends on it."""

from __future__ import annotations

import csv
import glob
import os
import re
import time
from typing import TypedDict

from colonnade.onhost.lib import valkey
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import text_or_empty
from colonnade.onhost.lib.manifest import load_manifest
from colonnade.onhost.lib.systemd import shown_by_systemd
from colonnade.onhost.lib.unit_names import parse_unit
from colonnade.onhost.steps.background import processes_of
from colonnade.onhost.steps.read import unit_of
from colonnade.upgrade.steps.app_units import older_processes, older_units

PROMETHEUS_CONFIG = "/etc/prometheus/prometheus.yml"
CONSOLE = "timeout 5 runuser -u pgbouncer -- psql -X --csv -h /run/pgbouncer -p 6432 -d pgbouncer -c"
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
    pool_clients: dict[str, int]
    """The connections that each app has to PgBouncer here, for the primary."""
    evicted_keys: dict[str, int]
    """The keys that each app's Valkey here has dropped since its start."""
    unfinished: list[str]
    """The operations whose marks the server has. Only the release that has written a mark can go on from it."""


def survey_server(apps: list[str]) -> Survey:
    """Returns the server's survey. Changes nothing."""
    return {
        "scrapes_every_10_seconds": "global:\n  scrape_interval: 10s\n" in text_or_empty(PROMETHEUS_CONFIG),
        "older_apps": {app: older for app in apps if (older := _older_app(app))},
        "pool_clients": _pool_clients(apps),
        "evicted_keys": {app: _evicted_keys(app) for app in apps if os.path.exists(valkey.ASK)},
        "unfinished": [operation for operation, pattern in MARKS.items() if glob.glob(pattern)],
    }


def _pool_clients(apps: list[str]) -> dict[str, int]:
    """Returns the number of PgBouncer's clients by app. It is 0 where PgBouncer does not run."""
    pools = list(csv.DictReader(run([*CONSOLE.split(), "SHOW POOLS"]).stdout.splitlines()))
    return {
        app: sum(int(pool["cl_active"]) + int(pool["cl_waiting"]) for pool in pools if pool.get("database") == app)
        for app in apps
    }


def _evicted_keys(app: str) -> int:
    counter = re.search(r"^evicted_keys:(\d+)", valkey.ask(app, "INFO", "stats"), re.MULTILINE)
    return int(counter[1]) if counter else 0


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
