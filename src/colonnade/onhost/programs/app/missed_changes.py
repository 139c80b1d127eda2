"""Keeps a server that is behind from serving an app, while a current server can. docs/design/releases.md"""

from __future__ import annotations

import glob
import os
from collections.abc import Collection, Mapping
from typing import NamedTuple

from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import remove, write_atomically
from colonnade.onhost.lib.live_record import RELEASE, SETTINGS, Report, behind, live_value, report_of, settings_digest
from colonnade.onhost.lib.systemd import notice, warn
from colonnade.onhost.lib.unit_names import is_worker, parse_unit
from colonnade.onhost.steps import app_units
from colonnade.onhost.steps.app_settings import index_of, live_name
from colonnade.onhost.steps.held import current_hold_mark, hold_mark, is_held, missed_note, web_mark
from colonnade.onhost.steps.release_state import history, one_at_a_time, pointed, root_of, text
from colonnade.onhost.steps.unfinished import is_attended

HERE = ""
"""This server, among the names of the other servers."""


class Standing(NamedTuple):
    """What an app server tells the others of one app. Servers of two versions read it, so fields can only be added."""

    release: Report
    settings: Report
    has_workers: bool


class Verdict(NamedTuple):
    missed: str = ""
    holds: bool = False

    @property
    def has_old_files(self) -> bool:
        return self.missed.startswith(RELEASE)


def read_standing(app: str) -> Standing | None:
    """Returns None if the app has no release here. A server that is only a web server has no settings."""
    release, settings = pointed(root_of(app), "current"), live_name(app)
    if not release:
        return None
    lines = history(root_of(app))
    if not settings:
        return Standing(report_of(lines, RELEASE, release), Report(""), has_workers=False)
    index = index_of(app, settings)
    digest = settings_digest(index["fingerprints"])
    return Standing(report_of(lines, RELEASE, release), report_of(lines, SETTINGS, digest), bool(index["workers"]))


def judge(here: Standing | None, others: Mapping[str, Standing], serving: Collection[str]) -> Verdict:
    """Says what this server has missed, and whether one of the servers in `serving` has missed nothing. Pure."""
    if here is None:
        return Verdict()
    standings = {**others, HERE: here}
    releases = {name: standing.release for name, standing in standings.items()}
    old_release = behind(releases)
    old_settings = behind({name: standing.settings for name, standing in standings.items()})
    missed = []
    if HERE in old_release:
        missed.append(f"{RELEASE} {live_value(releases.values())}")
    if HERE in old_settings:
        missed.append("new settings")
    current = others.keys() - {*old_release, *old_settings}
    can_serve = any(others[name].has_workers for name in current if name in serving)
    return Verdict(" and ".join(missed), bool(missed) and can_serve)


def follow_record(app: str, others: Mapping[str, Standing], serving: Collection[str]) -> bool:
    """Holds or starts the app's generation. Returns whether this server is behind."""
    if not (judge(read_standing(app), others, serving).missed or os.path.exists(missed_note(app))):
        return False
    with one_at_a_time():
        # A command may have changed the app while this program waited for the lock.
        verdict = judge(read_standing(app), others, serving)
        if not verdict.holds:
            _end_hold(app)
        elif is_held(app) or not is_attended(app):
            _hold(app, verdict)
        if verdict.missed:
            effect = "does not run the app" if is_held(app) else "still runs the app"
            write_atomically(missed_note(app), f"has missed {verdict.missed}, and {effect}\n", durable=False)
        else:
            remove(missed_note(app))
    return bool(verdict.missed)


def _hold(app: str, verdict: Verdict) -> None:
    """Marks the app as held and stops its units. Workers that still run at the next call are killed."""
    was_held = is_held(app)
    if not was_held:
        warn(f"{app} does not run here, because this server has missed {verdict.missed}: colonnade apply")
        write_atomically(current_hold_mark(app), b"", durable=False)
    if verdict.has_old_files:
        write_atomically(web_mark(app), b"", durable=False)
    running = app_units.at_work(_current_units(app))
    app_units.ask_to_stop(running)
    workers = [unit for unit in running if is_worker(app, unit)]
    if was_held and workers:
        # They are not drained. A worker that has missed SIGTERM during its start would serve for all of its `drain`.
        run(["systemctl", "kill", "--signal=SIGKILL", *workers])


def _end_hold(app: str) -> None:
    """Removes the app's hold marks. If the app was held, starts its units except jobs, without waiting."""
    was_held = is_held(app)
    remove(*glob.glob(hold_mark(app, "*", "*")))
    if was_held:
        notice(f"{app} starts here, because no server with a newer release or newer settings can serve")
        without_jobs = [unit for unit in _current_units(app) if parse_unit(unit).instance is not None]
        app_units.start(without_jobs, wait=False)


def _current_units(app: str) -> list[str]:
    """Returns the workers, processes and jobs of the generation that has taken over."""
    release, settings = pointed(root_of(app), "current"), live_name(app)
    files = {unit: text(f"{app_units.UNITS}/{unit}") for unit in app_units.written_units(app)}
    return [unit for unit, content in files.items() if release in content and settings in content]
