"""What the Dockerfile of a Python app does, which runs on the site without it."""

from __future__ import annotations

import re
from pathlib import Path

from colonnade.recognition.account import Risk
from colonnade.recognition.dockerfile import start_script, steps_of
from colonnade.recognition.found_app import FoundApp

INSTALL = re.compile(r"\b(?:apt-get|apt|apk)\s+(?:-\S+\s+)*(?:install|add)\s([^&;|]*)")
NOT_AT_RUN_TIME = re.compile(
    r"-dev$|^(build-|python|py3-|postgres|libpq|libc\d|musl|linux-|netcat|ca-cert|apt-|nginx|supervisor|node)"
    r"|^(gcc|g\+\+|make|cargo|rust|pkg-?conf(ig)?|curl|wget|git|bash|tini|dumb-init|gosu|su-exec|tzdata|gnupg|npm)$"
)
"""Compilers, tools of a container, and what wheels or the servers have."""
TASK = re.compile(r"(?:manage\.py|django-admin|\bflask)[ \t]+([a-z][\w-]*)")
OF_SITE = ("migrate", "collectstatic", "runserver", "run", "db", "check", "wait_for_db")


def review_unused_image(app: FoundApp, root: Path, source: str) -> None:
    steps = steps_of(app, root, source)
    words = (word for listed in INSTALL.findall(steps) for word in listed.split())
    names = (word.partition("=")[0] for word in words if word[0].isalpha())
    if packages := [name for name in dict.fromkeys(names) if not NOT_AT_RUN_TIME.search(name)]:
        question = f"the servers lack {', '.join(packages)}. Does the app need one? Then run it with dockerfile"
        app.account.declare("build step", "system packages", source).ask(question, Risk.FAILURE)
    used = " ".join((*app.keys.values(), *app.processes.values(), *app.jobs.values())).split()
    tasks = dict.fromkeys(TASK.findall(f"{steps}\n{start_script(app, root, source)}"))
    if others := [task for task in tasks if task not in (*OF_SITE, *used)]:
        question = f"the image runs {', '.join(others)}. Which does the app need in collect, migrate or processes?"
        app.account.declare("build step", "commands of the image", source).ask(question, Risk.FAILURE)
