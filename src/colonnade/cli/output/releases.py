"""The releases of an app, in a table and in JSON."""

from __future__ import annotations

from dataclasses import asdict, dataclass
from typing import Any

from colonnade.onhost.lib.live_record import SETTINGS
from colonnade.operations.deploy.record.fleet_state import AppState
from colonnade.operations.deploy.record.history import last_live

VERSION = 1
COLUMNS = "{:<13} {:<21} {:<23} {:<17} {}"


@dataclass(frozen=True, slots=True)
class Listed:
    """One release; `at` and `who` are of the last time that it became live."""

    release: str
    at: str | None
    who: str | None
    revision: str | None
    live_on: tuple[str, ...]
    kept_on: tuple[str, ...]
    irreversible: bool


def as_text(app: str, app_state: AppState) -> str:
    """Formats the app's releases as a table."""
    rows = listed(app_state)
    if not rows:
        return f"{app}: no release yet: colonnade deploy"
    lines = [("RELEASE", "LAST LIVE", "BY", "REVISION", "WHERE LIVE"), *map(_cells, rows)]
    return "\n".join(COLUMNS.format(*cells).rstrip() for cells in lines)


def _cells(row: Listed) -> tuple[str, ...]:
    """Returns the cells of a release's row in the table."""
    where = ", ".join(row.live_on) + (" (irreversible migration)" if row.irreversible else "")
    return row.release, row.at or "never", row.who or "-", row.revision or "-", where


def listed(app_state: AppState) -> tuple[Listed, ...]:
    """Returns every release on any server, the last live one first."""
    names = sorted({name for state in app_state.all for name in state.releases})
    return tuple(_row(app_state, name) for name in last_live(app_state.history, names))


def _row(app_state: AppState, name: str) -> Listed:
    """Collects what the servers and the history say about one release."""
    lived = [line for line in app_state.history if line["release"] == name and line["result"] == "live"]
    last = lived[-1] if lived else {}
    records = [state.releases[name] for state in app_state.all if name in state.releases]
    return Listed(
        name,
        last.get("at"),
        last.get("who"),
        next((record["revision"] for record in records if record.get("revision")), None),
        tuple(state.server.name for state in app_state.all if state.current == name),
        tuple(state.server.name for state in app_state.all if name in state.releases),
        any(record.get("irreversible") for record in records),
    )


def as_document(app: str, app_state: AppState) -> dict[str, Any]:
    """Returns the app's releases, history and unfinished deploy as versioned JSON data."""
    return {
        "version": VERSION,
        "app": app,
        "releases": [asdict(row) for row in listed(app_state)],
        "unfinished": app_state.intent.document() if app_state.intent else None,
        "history": [line for line in app_state.history if SETTINGS not in line],
    }
