"""Finds the releases and settings of an app that something still runs from, and removes the others."""

from __future__ import annotations

import glob
import os
import re
import shutil
from collections.abc import Sequence

from colonnade.onhost.steps import app_units, detached
from colonnade.onhost.steps.app_settings import copies_of, folder_of, live_name
from colonnade.onhost.steps.background import processes_of
from colonnade.onhost.steps.layers import sweep
from colonnade.onhost.steps.release import point
from colonnade.onhost.steps.release_state import one_at_a_time, pointed, root_of, text

PROCESSES = "/proc"


def names_in_use(app: str) -> set[str]:
    """Returns the names of releases and settings that workers, processes, jobs and commands have.

    A program may overwrite its environment, so units count by their files. Jobs and commands have a parent of
    colonnade's own, whose environment or command line names them.
    """
    root = root_of(app)
    units = {*processes_of(app), *app_units.at_work(app_units.written_units(app))}
    files = [f"{app_units.UNITS}/{unit}" for unit in units] + detached.unit_files(app)
    files += [path for name in ("environ", "cmdline") for path in glob.glob(f"{PROCESSES}/[0-9]*/{name}")]
    pattern = re.compile(rf"{re.escape(root)}/(?:releases|settings)/([0-9a-f]{{12}})")
    links = (pointed(root, path.removeprefix(root)) for path in glob.glob(f"{root}/workers/*"))
    return {live_name(app), *links, *(name for path in files for name in pattern.findall(text(path)))}


def remove_settings(app: str, used: set[str]) -> None:
    for name in set(copies_of(app)) - used:
        shutil.rmtree(folder_of(app, name))


@one_at_a_time()
def prune_settings(app: str) -> None:
    """Removes the copies of settings that nothing runs from. They have secrets."""
    remove_settings(app, names_in_use(app))


@one_at_a_time()
def prune_releases(app: str, spared: Sequence[str]) -> list[str]:
    """Removes the releases that are neither spared nor in use, and the layers of no release. Returns those releases."""
    root = root_of(app)
    in_use = names_in_use(app)
    remove_settings(app, in_use)
    kept = {*spared, *in_use, *(pointed(root, name) for name in ("current", "next", "last"))}
    folder = f"{root}/releases"
    # nginx cannot list a folder: by these names it finds the assets that old pages ask for.
    links = dict.fromkeys((name for name in os.listdir(root) if name.startswith("kept-")), "")
    point(app, links | {f"kept-{number}": name for number, name in enumerate(spared)})
    obsolete = [name for name in os.listdir(folder) if name not in kept]
    for name in obsolete:
        shutil.rmtree(f"{folder}/{name}", ignore_errors=True)
    used = set()
    for name in os.listdir(folder):
        for kind in os.listdir(f"{folder}/{name}"):
            if os.path.islink(f"{folder}/{name}/{kind}"):
                used.add(os.path.basename(os.readlink(f"{folder}/{name}/{kind}")))
    sweep(f"{root}/layers", used)
    return obsolete
