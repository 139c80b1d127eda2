"""Keeps an app's settings on one server: its variables, secrets and limits, and the templates of its units.

`apply` writes them to /etc/colonnade/apps, where nothing runs from them. A generation runs from a copy that never
changes, `settings/NAME` in the app's folder. `settings/current` links to the copy of the generation that serves.
"""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Iterable, Mapping
from typing import NotRequired, TypedDict, cast

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.files import flush, rename, write_atomically
from colonnade.onhost.lib.hashes import digest, file_hash
from colonnade.onhost.steps.release_state import loaded, pointed, root_of, text

APPLIED = "/etc/colonnade/apps"
VARIABLE = re.compile(r'^(\w+)="(?:\\.|[^"\\])*"$', re.MULTILINE | re.DOTALL)
# They come and go with a rotation, or with the app's jobs.
OCCASIONAL = {"SECRET_KEY_FALLBACKS", "COLONNADE_RUNS_URL"}


class ProcessIndex(TypedDict):
    count: int
    overlap: bool
    restart_after_failover: NotRequired[bool]
    health: NotRequired[list[str]]
    """The arguments of systemd-run for its health command."""


class Index(TypedDict):
    """The file APP.json among the settings. Copies outlive an upgrade, so fields can only be added."""

    runtime: str
    """Of the releases that can run with these settings. Empty if that is not known."""
    workers: int
    """On this server, like the processes and jobs. There may be none."""
    processes: dict[str, ProcessIndex]
    jobs: list[str]
    has_disk: NotRequired[bool]
    has_sessions_on_socket: NotRequired[bool]
    """Nothing reads it. It changes when the site gets a second database server, so a new generation starts then."""
    files: list[str]
    """The other files of the settings."""
    also_reads: list[str]
    """Paths of files that are not copied, and whose change calls for a new generation too."""
    fingerprints: dict[str, str]
    """A digest of each value of the spec, by a name for the operator."""


class Settings(TypedDict):
    """What the operator's computer learns of some settings."""

    name: str
    runtime: str
    workers: int
    fingerprints: dict[str, str]
    variables: list[str]


def paths_of(app: str, index: Index) -> list[str]:
    """Returns the paths of all files that belong to the applied settings."""
    return [*(f"{APPLIED}/{name}" for name in (f"{app}.json", *index["files"])), *index["also_reads"]]


def name_from(hashes: Iterable[str]) -> str:
    return digest(" ".join(hashes).encode())[:12]


def folder_of(app: str, name: str) -> str:
    return f"{root_of(app)}/settings/{name}"


def live_name(app: str) -> str:
    return pointed(root_of(app), "settings/current")


def applied_name(app: str) -> str:
    """Returns nothing if no `apply` has written all of the app's settings."""
    try:
        index = _read_index(app, APPLIED)
        return name_from(map(file_hash, paths_of(app, index))) if index else ""
    except FileNotFoundError:
        return ""


def index_of(app: str, name: str) -> Index:
    """Returns the index of the named settings. Raises Failed if they are gone."""
    if not (index := _read_index(app, folder_of(app, name))):
        raise Failed(f"the settings {name} of {app} are not here any more")
    return index


def _read_index(app: str, folder: str) -> Index | None:
    return cast("Index | None", loaded(f"{folder}/{app}.json"))


def describe_settings(app: str, name: str, folder: str) -> Settings | None:
    if not (name and (index := _read_index(app, folder))):
        return None
    return {
        "name": name,
        "runtime": index["runtime"],
        "workers": index["workers"],
        "fingerprints": index["fingerprints"],
        "variables": variable_names(app, folder),
    }


def variable_names(app: str, folder: str) -> list[str]:
    """Returns the names of the app's variables in a folder of settings, without the occasional ones."""
    return sorted(set(VARIABLE.findall(text(f"{folder}/{app}.env"))) - OCCASIONAL)


def template_of(app: str, name: str, unit: str) -> str:
    """Returns the text of a unit's template in the named settings."""
    with open(f"{folder_of(app, name)}/{app}.units/{unit}") as file:
        return file.read()


def choose_settings(app: str, release: str, name: str = "") -> str:
    """Returns the name of a copy with which the release can run. Copies the applied settings if it chooses those.

    Without a name it prefers the live settings, then the applied settings, then the newest other copy.
    """
    applied = applied_name(app)
    chosen = name or _default_settings(app, release, applied)
    if chosen == applied and not os.path.isdir(folder_of(app, chosen)):
        names = (f"{app}.json", *cast("Index", _read_index(app, APPLIED))["files"])
        keep_copy(app, chosen, {file: _read_bytes(f"{APPLIED}/{file}") for file in names})
    return chosen


def _default_settings(app: str, release: str, applied: str) -> str:
    """Returns the first settings that fit the release's runtime: the live, the applied, or the newest copy."""
    copies = sorted(copies_of(app), key=lambda name: os.path.getmtime(folder_of(app, name)), reverse=True)
    runtime = (loaded(f"{root_of(app)}/releases/{release}/release.json") or {}).get("runtime")
    for name in filter(None, (live_name(app), applied, *copies)):
        index = _read_index(app, APPLIED if name == applied else folder_of(app, name))
        if index and fits(index["runtime"], runtime):
            return name
    raise Failed(f"the applied settings of {app} are not for a release with the runtime {runtime}: apply first")


def fits(runtime: str, of_release: str | None) -> bool:
    """Returns whether settings can run a release. The oldest settings and releases name no runtime."""
    return not (runtime and of_release) or runtime == of_release


def _read_bytes(path: str) -> bytes:
    with open(path, "rb") as file:
        return file.read()


def keep_copy(app: str, name: str, files: Mapping[str, bytes]) -> None:
    """Stores settings under a name. After an interruption the copy is whole, or not there."""
    part = folder_of(app, "arriving")
    shutil.rmtree(part, ignore_errors=True)
    os.makedirs(os.path.dirname(part), mode=0o700, exist_ok=True)
    os.makedirs(f"{part}/{app}.units")
    for file, content in files.items():
        write_atomically(f"{part}/{file}", content, 0o600)
    flush(part)
    rename(part, folder_of(app, name))


def copies_of(app: str) -> list[str]:
    folder = folder_of(app, "")
    return [name for name in os.listdir(folder) if re.fullmatch("[0-9a-f]{12}", name)] if os.path.isdir(folder) else []


def pinned(app: str, unit: str, release: str, settings: str) -> str:
    """Returns a unit's text with paths that lead to this release and these settings, whatever is deployed later."""
    unit = re.sub(rf"/srv/colonnade/{app}/(current|workers/%i)(?![\w-])", f"{root_of(app)}/releases/{release}", unit)
    folder = folder_of(app, settings) if settings else "/etc/colonnade/apps"
    return re.sub(r"(EnvironmentFile=-?)/etc/colonnade/apps/", rf"\g<1>{folder}/", unit)
