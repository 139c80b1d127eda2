"""Folders that a project keeps. An app has one, `uploads`; all else is new at each start."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import partial
from pathlib import PurePosixPath

from colonnade.init import questions
from colonnade.init.account import Entry
from colonnade.init.declarations import Variable, Volume, is_source
from colonnade.init.translate.draft import Draft

OF_RELEASE = re.compile(r"node_modules|vendor|gems|\.?bundle|\.?venv|site-packages|_?build|deps|dist|\.next|packs")
ASSETS = re.compile(r"static(files)?|assets")
"""Folders of assets, which belong to the release unless the app saves files there."""
SCRATCH = re.compile(r"\.?cache|tmp|temp|logs?|run|pids")
UPLOADS = re.compile(r"upload|media|storage|attachment|photo|picture|image|document|files")
DATABASE = re.compile(r"sqlite|\.db$|(^|/)(db|database)$")


def add_volumes(draft: Draft, volumes: Sequence[Volume], variables: Sequence[Variable]) -> None:
    """Accounts for the mounted folders. Questions name the variable that has a folder as its value."""
    asked = set[str]()
    for volume in sorted(volumes, key=lambda volume: not UPLOADS.search(volume.mount)):
        origin, folder, *options = volume.mount.split(":") if ":" in volume.mount else ("", volume.mount)
        entry, name = draft.account.declare("volume", folder, volume.source), PurePosixPath(folder).name
        is_file_of_host = origin.startswith((".", "/", "~", "$")) and PurePosixPath(folder).suffix
        if folder in asked:
            entry.leave_out("another file declares it too")
        elif OF_RELEASE.fullmatch(name) or (ASSETS.fullmatch(name) and (volume.is_served or "collect" in draft.keys)):
            entry.leave_out("each release has its own packages and assets")
        elif folder in ("/etc/localtime", "/etc/timezone"):
            entry.leave_out("it sets the time zone; TZ in env does that on the site")
        elif SCRATCH.fullmatch(name) or folder.startswith("/var/log/"):
            _add_scratch(draft, entry)
        elif name == ".env":
            entry.ask(questions.FILE_OF_VARIABLES)
        elif DATABASE.search(folder):
            entry.ask(questions.database_in_file("NAME", is_folder=True))
        elif "ro" in options or is_file_of_host:
            entry.leave_out(f"the servers do not have {origin}; if the app needs it, put it into the release")
        elif is_source(volume.mount):
            entry.leave_out("it mounts the source, which the release has")
        else:
            names = (item.name for item in variables if item.value and item.value.rstrip("/") == folder.rstrip("/"))
            _keep_folder(draft, entry, next(names, "NAME"), is_confirmed=bool(UPLOADS.search(folder)))
        asked |= {folder} if entry.state == "open" else set()


def _keep_folder(draft: Draft, entry: Entry, variable: str, *, is_confirmed: bool) -> None:
    """Makes the folder the app's uploads if it can be, or else asks about it."""
    folder, uploads = entry.name.rstrip("/"), None if "uploads" in draft.defaults else draft.keys.get("uploads")
    if uploads and (f"/{folder}".endswith(f"/{uploads.lstrip('/')}") or uploads.endswith(f"/{folder}")):
        entry.use("uploads")
    elif uploads and not draft.in_image:
        entry.ask(questions.files_beside_public_uploads(variable))
    elif uploads:
        absolute = uploads if uploads.startswith("/") else "${UPLOADS}"
        entry.ask(questions.files_beside_uploads(variable, f"{absolute}/{PurePosixPath(folder).name}"))
    elif not draft.in_image:
        entry.ask(questions.lost_files(PurePosixPath(folder).name))
    elif is_confirmed:
        draft.put(entry, "uploads", folder)
    else:
        entry.ask(questions.folder_as_uploads(folder), partial(_keep_folder, draft, entry, variable, is_confirmed=True))


def _add_scratch(draft: Draft, entry: Entry) -> None:
    """Makes a temporary folder of an image writable, or else leaves it out."""
    if draft.in_image and entry.name not in ("/tmp", "/var/tmp"):  # noqa: S108
        draft.put(entry, "writable", [entry.name.rstrip("/")])
    else:
        entry.leave_out("it holds temporary files, and the app can write to /tmp")
