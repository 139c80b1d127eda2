"""Receives the layers of a release: says which files this server lacks, and makes each layer from them."""

from __future__ import annotations

import os

from colonnade.onhost.steps import file_lists
from colonnade.onhost.steps.file_lists import GroupNames, Groups
from colonnade.onhost.steps.layers import fill, lacking
from colonnade.onhost.steps.release_state import one_at_a_time, root_of


@one_at_a_time()
def find_unknown_groups(app: str, layers: GroupNames) -> dict[str, list[str]]:
    """Returns for each layer that is not here the parts of its list of files that must be sent."""
    return file_lists.unknown(f"{root_of(app)}/layers", layers)


@one_at_a_time()
def find_missing_files(app: str, layers: GroupNames, groups: Groups) -> dict[str, list[str]]:
    """Keeps each layer's list of files, and returns the keys of the files that must be sent."""
    folder = f"{root_of(app)}/layers"
    lists = file_lists.complete(folder, layers, groups)
    # First, since it refuses what a disk has no room for.
    missing = lacking(folder, {name: file_lists.flat(parts) for name, parts in lists.items()})
    file_lists.keep(folder, lists)
    return missing


@one_at_a_time()
def fill_layer(app: str, name: str, kind: str, group: str | None, python: str = "") -> None:
    """Makes a layer from its list of files. Standard input is a tar of the missing files."""
    folder = f"{root_of(app)}/layers"
    if not os.path.isdir(f"{folder}/{name}"):
        fill(folder, name, file_lists.entries(folder, name), group, kind, python)
