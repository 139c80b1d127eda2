"""Turns what a colonnade before 0.4 runs of an app into a generation. Nothing restarts.

Those versions ran workers and processes from templates in /etc/systemd/system, and jobs from units that `apply` wrote.
"""

from __future__ import annotations

import json
import os
import re
from collections import Counter
from collections.abc import Mapping

from colonnade.onhost.lib.answers import Document
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import LOCK, exclusive, write_atomically
from colonnade.onhost.lib.hashes import digest
from colonnade.onhost.lib.manifest import load_manifest, save_manifest
from colonnade.onhost.lib.unit_names import AppUnit, is_worker, parse_unit, slot_of
from colonnade.onhost.steps import app_settings, app_units, background, workers
from colonnade.onhost.steps.app_settings import (
    Index,
    folder_of,
    keep_copy,
    live_name,
    name_from,
    variable_names,
)
from colonnade.onhost.steps.app_units import Generation, boot_link, reload_systemd
from colonnade.onhost.steps.release_state import discard, kept, link, loaded, one_at_a_time, pointed, root_of

Entries = Mapping[str, Mapping[str, object]]


def older_units(app: str, units: Entries) -> list[str]:
    """Returns the app's workers, processes and timers among the units of a manifest."""
    pattern = rf"{AppUnit(app).stem}(@\d+b?\.service|-\w+@\d+\.service|-\w+\.timer)"
    return [name for name, entry in units.items() if entry["component"] == "app" and re.fullmatch(pattern, name)]


def older_job_files(app: str, files: Entries) -> list[str]:
    """Returns the files of a manifest whose names a generation goes on using."""
    pattern = rf"/etc/systemd/system/{AppUnit(app).stem}-\w+\.(service|timer)"
    return [path for path, entry in files.items() if entry["component"] == "app" and re.fullmatch(pattern, path)]


def older_processes(app: str, manifest: Document) -> list[str] | None:
    """Returns the processes that the app had before 0.4, or None for a younger app."""
    if units := older_units(app, manifest["units"]):
        return sorted({unit.name for unit in map(parse_unit, units) if unit.is_process})
    index = loaded(f"{app_settings.APPLIED}/{app}.json") or loaded(f"{folder_of(app, 'current')}/{app}.json") or {}
    names: list[str] | None = index.get("older_processes")
    return names


def without_app(app: str, manifest: Document) -> Document:
    """Returns the manifest without the units and files that the app's generation takes over."""
    units, job_files = older_units(app, manifest["units"]), older_job_files(app, manifest["files"])
    return {
        **manifest,
        "units": {name: entry for name, entry in manifest["units"].items() if name not in units},
        "files": {path: entry for path, entry in manifest["files"].items() if path not in job_files},
    }


@one_at_a_time()
def adopt_apps(apps: list[str]) -> None:
    """Turns the units of each app into a generation, and then takes them out of the manifest."""
    for app in apps:
        with exclusive(LOCK, 30):
            manifest = load_manifest()
            if older_units(app, manifest["units"]):
                adopt_app(app, manifest)
                save_manifest(without_app(app, manifest))


def adopt_app(app: str, manifest: Document) -> None:
    """Gives each unit that runs a file of its own."""
    units, job_files = older_units(app, manifest["units"]), older_job_files(app, manifest["files"])
    if release := pointed(root_of(app), "current"):
        _make_generation(app, release, units)
    else:
        run(["systemctl", "stop", *units])
        for path in job_files:
            discard(f"{app_units.UNITS}/{os.path.basename(path)}")
    for unit in set(units) - set(app_units.written_units(app)):
        discard(boot_link(unit))
    reload_systemd()


def _make_generation(app: str, release: str, units: list[str]) -> None:
    """Records the settings, workers, processes and jobs of an app from an older version as a generation."""
    if not live_name(app):
        files = _settings(app, units)
        name = name_from(map(digest, files.values()))
        if not os.path.isdir(folder_of(app, name)):
            keep_copy(app, name, files)
        link(folder_of(app, "current"), name)
    settings = live_name(app)
    os.makedirs(f"{root_of(app)}/workers", exist_ok=True)
    # 0.1.0 had one slot, and no links.
    first = Generation(0, release, settings)
    if not any(workers.serves(app, slot) for slot in (0, 1)):
        for name in reversed(workers.expected_workers(app, first)):
            workers.link_worker(app, first, name)
    for slot in (0, 1):
        for name in workers.workers_in(app, slot):
            workers.link_worker(app, Generation(slot, pointed(root_of(app), f"workers/{name}"), settings), name)
    in_second = workers.serves(app, 1) and workers.generation_in(app, 1).release == release
    serving = first._replace(slot=int(in_second))
    for unit in background.expected_processes(app, settings):
        background.write_process(app, serving, unit)
    background.write_jobs(app, serving)
    names = "\n".join(variable_names(app, folder_of(app, settings))).encode()
    for other in kept(root_of(app)):
        write_atomically(f"{root_of(app)}/releases/{other}/variables", names, 0o600)


def _settings(app: str, units: list[str]) -> dict[str, bytes]:
    """Returns the files of the older settings, with an index."""
    counts = Counter(unit.name for unit in map(parse_unit, units) if unit.is_process)
    jobs = [parse_unit(unit).name for unit in units if unit.endswith(".timer")]
    templates = [
        AppUnit(app, instance="").service,
        *(AppUnit(app, name, "").service for name in counts),
        *(f"{AppUnit(app, job).stem}.{kind}" for job in jobs for kind in ("service", "timer")),
    ]
    variables = (name for name in os.listdir(app_settings.APPLIED) if re.fullmatch(rf"{app}([.-]\w+)?\.env", name))
    files = {name: _read_bytes(f"{app_settings.APPLIED}/{name}") for name in sorted(variables)}
    files |= {f"{app}.units/{name}": _read_bytes(f"{app_units.UNITS}/{name}") for name in templates}
    runtime = re.search(rb"/runtime\.(\w+)", files[f"{app}.units/{templates[0]}"])
    index: Index = {
        "runtime": runtime[1].decode() if runtime else "",
        "workers": sum(is_worker(app, unit) and slot_of(unit) == 0 for unit in units),
        "processes": {name: {"count": count, "overlap": False} for name, count in counts.items()},
        "jobs": jobs,
        "files": list(files),
        "also_reads": [],
        "fingerprints": {},
    }
    # If this apply is interrupted, the next plan still has to name the defaults that change for these processes.
    return {f"{app}.json": json.dumps({**index, "older_processes": sorted(counts)}).encode(), **files}


def _read_bytes(path: str) -> bytes:
    with open(path, "rb") as file:
        return file.read()
