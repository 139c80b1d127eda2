"""What an app keeps in one process. A site runs several workers, on several servers."""

from __future__ import annotations

import re
from itertools import islice
from pathlib import Path, PurePosixPath

from colonnade.init.account import Risk
from colonnade.init.dockerfile import manifest_folder
from colonnade.init.documents import read_text
from colonnade.init.found_app import FoundApp
from colonnade.init.project_texts import ProjectTexts, Texts

LIBRARIES = {
    "live updates": r"(gorilla|coder|nhooyr\.io)/websocket|socket\.?io\b|\"ws\"|phoenix_live_view|tungstenite|actix-ws"
    r"|^websockets\b|flask.sock",
    "scheduler": r"gocron|robfig/cron|node-(cron|schedule)|\"cron(er)?\"|apscheduler|rufus-scheduler|:quantum\b"
    r"|tokio-cron|nestjs/schedule",
}
"""Packages, by what they keep in the memory of a process."""
IN_MEMORY = {
    r"py": r"^_*[a-z]\w*(: .*)? = (\{\}|\[\]|set\(\)|(\w+\.)?(defaultdict|deque|TTLCache|R?Lock|Queue)\(.*)$"
    r"|\b(Thread|Timer)\(|\bScheduler\(",
    r"[cm]?[jt]s": r"^(export )?(const|let) .* = new (Map|Set|EventEmitter|\w*Cache)\b.*\(\)"
    r"|\bsetInterval\(|MemoryStore",
    r"go": r"\bsync\.(RWMutex|Mutex|Map)\b|\btime\.(NewTicker|Tick)\(|\bmemstore\b",
    r"rs": r"\b(Mutex|RwLock|DashMap)<|\binterval\(|MemoryStore",
    r"exs?": r"\buse (GenServer|Agent)\b|:ets\.new",
    r"java|kt|cs": r"Concurrent(HashMap|Dictionary)|@Scheduled|BackgroundService",
}
"""By the file's ending: the language's means to share a value between requests, or to work between them."""
OF_BROWSER = re.compile(r"(^|/)(assets|client\w*|frontend|web|ui|components|hooks|js|javascript|resources)/.*[jt]s$")
MOST_FILES = 5
SEVERAL = re.compile(
    r"(?:corn\b.* (?:-w|--workers)[ =]|\b(?:replicas:|processes *=|WEB_CONCURRENCY[=:]) *)(?:[2-9]|1\d)"
)
ONE_PROCESS = (
    "it keeps state in memory or runs timers, and each worker has its own. Do the workers share what they must, "
    "as through PostgreSQL or Valkey? If not, run workers = 1 on one app server"
)
FILE_SESSIONS = re.compile(r"(?m)^[ \t]+handler_id: *(null|~|\S*native_file\S*) *$")
"""Symfony's setting for PHP's own handler."""


def ask_about_state(app: FoundApp, root: Path, texts: ProjectTexts, manifests: Texts) -> None:
    """Ask about state that one worker keeps to itself.

    Whether state matters cannot be read off the code. A project that runs several processes has answered that.
    """
    signs = {
        name: source
        for name, packages in LIBRARIES.items()
        for source, text in reversed(manifests.items())
        if re.search(packages, text, re.I | re.M)
    }
    if not any(map(SEVERAL.search, texts.instructions.values())):
        sources = (source for source, text in texts.served.items() if _has_state(source, text))
        signs |= {source: source for source in islice(sources, MOST_FILES)}
    for name, source in signs.items():
        app.account.declare("setting", name, source).ask(ONE_PROCESS, Risk.FAILURE)
    file = str(PurePosixPath(manifest_folder(app, root), "config/packages/framework.yaml"))
    if FILE_SESSIONS.search(read_text(root / file)):
        question = "sessions in files are lost from one worker to the next. Can handler_id name Valkey or PostgreSQL?"
        app.account.declare("setting", "sessions", file).ask(question, Risk.FAILURE)


def _has_state(source: str, text: str) -> bool:
    pattern = next((form for ending, form in IN_MEMORY.items() if re.search(rf"\.({ending})$", source)), None)
    return bool(pattern and not OF_BROWSER.search(source) and re.search(pattern, text, re.M))
