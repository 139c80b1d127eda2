"""The state of an application and its workers on one server. Changes nothing, except that it creates its folder."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable

from colonnade.onhost.shared import run, shown_by_systemd

ROOT = "/srv/colonnade"
# The line with which an app's migration says that the release before it cannot work with the database any more.
IRREVERSIBLE = "colonnade: irreversible"
PYTHON = f"{sys.version_info.major}.{sys.version_info.minor}"
MACHINE = os.uname().machine


def survey(root: str, request: dict) -> dict | None:
    """None where no apply has made the app's folders yet, or only an older colonnade's."""
    needed = ("releases", "workers") if request["generations"] else ("releases",)
    if not all(os.path.isdir(f"{root}/{folder}") for folder in needed):
        return None
    os.makedirs(f"{root}/layers", exist_ok=True)
    return {
        "current": pointed(root, "current"),
        "served": [pointed(root, name) for name in ("next", "last")],
        "releases": {name: described(f"{root}/releases/{name}") for name in kept(root)},
        "generations": [generation(root, request["app"], names) for names in request["generations"]],
        "processes": workers(request["processes"]),
        "intent": loaded(f"{root}/deploy.json"),
        "history": history(root),
        "migrating": active(f"colonnade-migrate-{request['app']}.service"),
        "python": PYTHON,
        "machine": MACHINE,
    }


def generation(root: str, app: str, names: list) -> dict:
    """Workers that are started and ended together. All of them have the same release."""
    return {
        "release": pointed(root, f"workers/{names[0]}"),
        "retired": os.path.exists(f"{root}/workers/{names[0]}.retired"),
        "workers": workers(units(app, names)),
    }


def units(app: str, names: list) -> list:
    return [f"colonnade-{app}@{name}.service" for name in names]


def worker_states(root: str, request: dict) -> dict:
    return workers(request["units"])


def pointed(root: str, name: str) -> str:
    try:
        return os.path.basename(os.readlink(f"{root}/{name}"))
    except OSError:
        return ""


def kept(root: str) -> list:
    folder = f"{root}/releases"
    return sorted(name for name in os.listdir(folder) if os.path.exists(f"{folder}/{name}/release.env"))


def described(folder: str) -> dict:
    document = loaded(f"{folder}/release.json") or {}
    if os.path.exists(f"{folder}/migrated"):
        document["migrated"] = True
        document["irreversible"] = os.path.exists(f"{folder}/irreversible") or said_irreversible(folder)
    return document


def said_irreversible(folder: str) -> bool:
    return any(line.startswith(IRREVERSIBLE) for line in text(f"{folder}/migrate.log").splitlines())


def loaded(path: str) -> dict | None:
    try:
        with open(path) as file:
            return json.load(file)  # type: ignore[no-any-return]
    except (FileNotFoundError, ValueError):
        return None


def workers(units: list) -> dict:
    """Unit: [ActiveState, restarts since it was started, the release it was started with]."""
    result = {}
    for unit, properties in shown_by_systemd(units, "ActiveState,NRestarts").items():
        home = "/run/" + unit.replace("@", "-").rpartition(".")[0]
        result[unit] = [
            properties.get("ActiveState", ""),
            int(properties.get("NRestarts", 0)),
            started_with(f"{home}/.release", unit),
        ]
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


def history(root: str) -> list:
    lines = text(f"{root}/history.jsonl").splitlines()
    return [json.loads(line) for line in lines if line.startswith("{") and line.endswith("}")]
