"""What an app keeps in one process or on one disk. A site runs several workers, on several servers."""

from __future__ import annotations

import re
from pathlib import Path, PurePosixPath

from colonnade.recognition.account import Risk
from colonnade.recognition.dockerfile import MANIFESTS, manifest_folder
from colonnade.recognition.documents import read_text
from colonnade.recognition.found_app import FoundApp
from colonnade.recognition.stacks import DRIVER
from colonnade.recognition.volumes import IN_FILE, ask_about_sqlite

UNUSED = re.compile(r'(?m)^[ \t]*(#|//).*|^.*// indirect$|"(devDependencies|require-dev)"\s*:\s*\{[^}]*')
"""In a manifest: comments, and packages of other packages or for development."""
SQLITE = re.compile(r"(?i)sqlite")
LIBRARIES = {
    "live updates": (
        r"(gorilla|coder|nhooyr\.io)/websocket|socket\.?io\b|\"ws\"|phoenix_live_view|tungstenite|actix-ws",
        "a message reaches only the clients of one worker. Do the workers share messages, as through Valkey?",
    ),
    "scheduler": (
        r"gocron|robfig/cron|node-(cron|schedule)|\"cron(er)?\"|apscheduler|rufus-scheduler|:quantum\b|tokio-cron",
        "each worker would run each task. Does a lock prevent that, or can the tasks move to jobs?",
    ),
}
"""Packages, by what they keep in the memory of a process, with the question."""
FILE_SESSIONS = re.compile(r"(?m)^[ \t]+handler_id: *(null|~|\S*native_file\S*) *$")
"""Symfony's setting for PHP's own handler."""


def ask_about_state(app: FoundApp, root: Path) -> None:
    folder = manifest_folder(app, root) if app.image else app.path
    names = MANIFESTS if app.image else ("pyproject.toml", "requirements.txt")
    sources = (str(PurePosixPath(place, name)) for place in (folder, ".") for name in names)
    manifests = {source: UNUSED.sub("", read_text(root / source)) for source in sources}
    if app.image:
        _ask_about_sqlite(app, manifests)
    for name, (packages, question) in LIBRARIES.items():
        if source := next((source for source, text in manifests.items() if re.search(packages, text, re.I)), None):
            advice = "If not, run workers = 1 on one app server"
            app.account.declare("setting", name, source).ask(f"{question} {advice}", Risk.FAILURE)
    file = str(PurePosixPath(folder, "config/packages/framework.yaml"))
    if FILE_SESSIONS.search(read_text(root / file)):
        question = "sessions in files are lost from one worker to the next. Can handler_id name Valkey or PostgreSQL?"
        app.account.declare("setting", "sessions", file).ask(question, Risk.FAILURE)


def _ask_about_sqlite(app: FoundApp, manifests: dict[str, str]) -> None:
    """For an app that has no other driver."""
    is_asked = any(entry.detail.startswith(IN_FILE) for entry in app.account.questions)
    source = next((source for source, text in manifests.items() if SQLITE.search(text)), None)
    if source and not is_asked and not any(map(DRIVER.search, manifests.values())):
        ask_about_sqlite(app.account.declare("database", "SQLite", source))
