"""What is in each layer: a list in groups, named after their content. A group that another layer has is not sent again.

The list of 30,000 files takes 5 MB. It has a line for each group, so that only the wanted groups are parsed.
"""

from __future__ import annotations

import json
import os
from collections.abc import Mapping, Sequence

from colonnade.onhost.lib.files import write_atomically
from colonnade.onhost.steps.layers import Entries, Entry

SUFFIX = ".groups"

Groups = Mapping[str, Entries]
Texts = dict[str, str]
"""The entries of each group, as JSON."""
GroupNames = Mapping[str, Sequence[str]]
"""The names of each layer's groups."""


def unknown(folder: str, layers: GroupNames) -> dict[str, list[str]]:
    """Returns for each layer that is not there the groups that no other layer has."""
    absent = {name: groups for name, groups in layers.items() if not os.path.isdir(f"{folder}/{name}")}
    known = groups_of_all(folder) if absent else {}
    return {name: [group for group in groups if group not in known] for name, groups in absent.items()}


def complete(folder: str, layers: GroupNames, sent: Groups) -> dict[str, Texts]:
    """Returns each layer's list of files, from the groups that were sent and the groups that the server has."""
    known = groups_of_all(folder) | {group: json.dumps(entries) for group, entries in sent.items()}
    return {name: {group: known[group] for group in groups} for name, groups in layers.items()}


def keep(folder: str, lists: Mapping[str, Texts]) -> None:
    """Saves the file list of each layer in the folder."""
    for name, groups in lists.items():
        write_atomically(f"{folder}/{name}{SUFFIX}", "".join(f"{group} {groups[group]}\n" for group in groups), 0o600)


def flat(groups: Texts) -> list[Entry]:
    """Returns the entries of all groups in one list."""
    return [entry for text in groups.values() for entry in json.loads(text)]


def entries(folder: str, name: str) -> list[Entry]:
    """Loads the entries of a layer's file list."""
    return flat(_read(f"{folder}/{name}{SUFFIX}"))


def groups_of_all(folder: str) -> Texts:
    """Returns the groups of all file lists in the folder, merged."""
    lists = (_read(f"{folder}/{name}") for name in os.listdir(folder) if name.endswith(SUFFIX))
    return {group: text for groups in lists for group, text in groups.items()}


def _read(path: str) -> Texts:
    with open(path) as file:
        return {group: text for group, _, text in (line.rstrip().partition(" ") for line in file)}
