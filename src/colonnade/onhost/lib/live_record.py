"""Decides which release and settings of an app are live, and which servers are behind. Pure.

The record is `history.jsonl`. A server gets a numbered line for each change in which it takes part.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Mapping
from typing import Any, NamedTuple

from colonnade.onhost.lib.hashes import digest

Line = Mapping[str, Any]
RELEASE, SETTINGS = "release", "settings"
RESULTS = {RELEASE: "live", SETTINGS: "applied"}
"""The `result` of the lines that change each part of a generation."""


class Report(NamedTuple):
    """What one server runs and has recorded, of either the release or the settings."""

    runs: str
    recorded: str = ""
    number: int = 0
    at: str = ""

    @property
    def order(self) -> tuple[int, str]:
        """Returns the key that sorts reports.

        The time decides only between equal numbers. A line without a number counts as 0.
        """
        return self.number, self.at


def lines_of(history: Iterable[Line], part: str) -> list[Line]:
    return [line for line in history if line["result"] == RESULTS[part] and part in line]


def report_of(history: Iterable[Line], part: str, runs: str) -> Report:
    if not (lines := lines_of(history, part)):
        return Report(runs)
    number = max(line.get("number", 0) for line in lines)
    return Report(runs, lines[-1][part], number, lines[-1]["at"])


def settings_digest(fingerprints: Mapping[str, str]) -> str:
    """Returns a name for settings that is the same on all servers. Returns nothing if they have no fingerprints."""
    return digest(json.dumps(fingerprints, sort_keys=True).encode())[:12] if fingerprints else ""


def live_value(reports: Collection[Report]) -> str:
    """Returns what the newest line names. If none of its servers runs that, returns what the first of them runs."""
    newest = _newest(reports)
    if any(report.runs == report.recorded for report in newest):
        return newest[0].recorded
    return newest[0].runs if newest else ""


def behind(reports: Mapping[str, Report]) -> list[str]:
    """Returns the servers that lack the newest line, and run something else than what is live."""
    newest, live = set(_newest(reports.values())), live_value(reports.values())
    return [server for server, report in reports.items() if report not in newest and report.runs not in ("", live)]


def _newest(reports: Collection[Report]) -> list[Report]:
    """Returns the reports with the highest order among those that run something."""
    running = [report for report in reports if report.runs]
    order = max((report.order for report in running), default=None)
    return [report for report in running if report.order == order]
