"""The state of an application and its workers on one server. Changes nothing, except that it creates its folder."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import TypedDict

from colonnade.onhost.shared import Document, Failed, exclusive, run, shown_by_systemd

ROOT = "/srv/colonnade"
LOCK, LOCK_SECONDS = "/run/colonnade.release.lock", 90
# The line with which an app's migration says that the release before it cannot work with the database any more.
IRREVERSIBLE = "colonnade: irreversible"
PYTHON = f"{sys.version_info.major}.{sys.version_info.minor}"
MACHINE = os.uname().machine


Units = dict[str, tuple[str, int, str]]
"""By unit: its ActiveState, its restarts since it was started, and the release that it was started with."""


class GenerationState(TypedDict):
    release: str
    retired: bool
    workers: Units


class Survey(TypedDict):
    current: str
    served: list[str]
    releases: dict[str, Document]
    generations: list[GenerationState]
    processes: Units
    intent: Document | None
    history: list[Document]
    migrating: bool
    python: str
    machine: str


@contextmanager
def one_at_a_time() -> Iterator[None]:
    """Holds the server's lock for steps of deploys, and reports an error of the disk as a failure of the step."""
    try:
        # A step of a runner that is gone may still be at its end.
        with exclusive(LOCK, LOCK_SECONDS):
            yield
    except BlockingIOError as error:
        raise Failed("an earlier deploy is still running here") from error
    except OSError as error:
        raise Failed(str(error)) from error


def root_of(app: str) -> str:
    return f"{ROOT}/{app}"


@one_at_a_time()
def survey(app: str, generations: Sequence[Sequence[str]], processes: Sequence[str]) -> Survey | None:
    """Returns the app's releases and workers, or None if no apply of this version has made the app's folders yet."""
    root, needed = root_of(app), ("releases", "workers") if generations else ("releases",)
    if not all(os.path.isdir(f"{root}/{folder}") for folder in needed):
        return None
    os.makedirs(f"{root}/layers", exist_ok=True)
    return {
        "current": pointed(root, "current"),
        "served": [pointed(root, name) for name in ("next", "last")],
        "releases": {name: described(f"{root}/releases/{name}") for name in kept(root)},
        "generations": [generation(root, app, names) for names in generations],
        "processes": workers(processes),
        "intent": loaded(f"{root}/deploy.json"),
        "history": history(root),
        "migrating": active(f"colonnade-migrate-{app}.service"),
        "python": PYTHON,
        "machine": MACHINE,
    }


def generation(root: str, app: str, names: Sequence[str]) -> GenerationState:
    """Reads the workers that are started and ended together. All of them have the same release."""
    return {
        "release": pointed(root, f"workers/{names[0]}"),
        "retired": os.path.exists(f"{root}/workers/{names[0]}.retired"),
        "workers": workers(units(app, names)),
    }


def units(app: str, names: Sequence[str]) -> list[str]:
    return [f"colonnade-{app}@{name}.service" for name in names]


def pointed(root: str, name: str) -> str:
    try:
        return os.path.basename(os.readlink(f"{root}/{name}"))
    except OSError:
        return ""


def kept(root: str) -> list[str]:
    folder = f"{root}/releases"
    return sorted(name for name in os.listdir(folder) if os.path.exists(f"{folder}/{name}/release.env"))


def described(folder: str) -> Document:
    document = loaded(f"{folder}/release.json") or {}
    if os.path.exists(f"{folder}/migrated"):
        document["migrated"] = True
        document["irreversible"] = os.path.exists(f"{folder}/irreversible") or said_irreversible(folder)
    return document


def said_irreversible(folder: str) -> bool:
    return any(line.startswith(IRREVERSIBLE) for line in text(f"{folder}/migrate.log").splitlines())


def loaded(path: str) -> Document | None:
    try:
        with open(path) as file:
            return json.load(file)  # type: ignore[no-any-return]
    except (FileNotFoundError, ValueError):
        return None


def workers(units: Sequence[str]) -> Units:
    result = {}
    for unit, properties in shown_by_systemd([*units], "ActiveState,NRestarts").items():
        home = "/run/" + unit.replace("@", "-").rpartition(".")[0]
        result[unit] = (
            properties.get("ActiveState", ""),
            int(properties.get("NRestarts", 0)),
            started_with(f"{home}/.release", unit),
        )
    return result


def started_with(path: str, unit: str) -> str:
    """The release; none when the app's settings have changed since: what is ending keeps the earlier ones."""
    app = unit.removeprefix("colonnade-").partition("@")[0].removesuffix(".service")
    try:
        outdated = os.path.getmtime(path) < os.path.getmtime(f"/etc/colonnade/apps/{app}.env")
    except FileNotFoundError:
        outdated = False
    return "" if outdated else text(path, opener=open_untrusted)


def open_untrusted(path: str, flags: int) -> int:
    """An app may put a link or a pipe in place of its file."""
    return os.open(path, flags | os.O_NOFOLLOW | os.O_NONBLOCK)


def text(path: str, opener: Callable[[str, int], int] | None = None) -> str:
    try:
        with open(path, errors="replace", opener=opener) as file:
            return file.read().strip()
    except OSError:
        return ""


def active(unit: str) -> bool:
    return run(["systemctl", "is-active", unit]).stdout.strip() in ("active", "activating", "deactivating")


def history(root: str) -> list[Document]:
    lines = text(f"{root}/history.jsonl").splitlines()
    return [json.loads(line) for line in lines if line.startswith("{") and line.endswith("}")]
