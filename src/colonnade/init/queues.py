"""Evidence that an app and its workers can use the site's Valkey."""

from __future__ import annotations

import re

from colonnade.init.account import Risk
from colonnade.init.found_app import FoundApp
from colonnade.init.project_texts import ProjectTexts, Texts, first_source

CACHE_URL = re.compile(r"\bREDIS_URL\b")
CACHE_CLIENT = re.compile(r"(?im)(?<![a-z])(io)?redi[sx]|valkey|django.q|\b(django.)?rq\b|bullmq")
ROUTES = re.compile(r"(?i)\b(celery_(task_)?|task_)routes\b")


def ask_about_broker(app: FoundApp, texts: ProjectTexts, manifests: Texts) -> None:
    is_celery = not app.image and any("celery" in command for command in app.processes.values())
    if is_celery and manifests and not first_source(re.compile(r"(?i)redis"), manifests):
        question = "Celery's broker is the site's Valkey, and it names no client. Can you add celery[redis]?"
        app.account.declare("setting", "broker", next(iter(manifests))).ask(question, Risk.FAILURE)
    for key, command in app.commands.items() if manifests and not app.image else ():
        program = command.partition(" ")[0]
        if program in ("celery", "rq", "dramatiq") and not first_source(re.compile(rf"(?i){program}\b"), manifests):
            question = f"its packages lack {program}. Does the app use it? Then add it there; if not, delete {key}"
            app.account.declare("process", key, next(iter(manifests))).ask(question, Risk.FAILURE)
    takes_default = any(re.search(r"celery(?!.* (-Q|--queues)).* worker", c) for c in app.processes.values())
    if takes_default and (source := first_source(ROUTES, texts.code)):
        question = "tasks are routed to queues, and a worker without -Q takes only one. Which queues does it need?"
        app.account.declare("setting", "queues of Celery", source).ask(question, Risk.FAILURE)
    is_connected = re.search(r"\$\{(REDIS|VALKEY)_", str(app.env)) or first_source(CACHE_URL, texts.code)
    if not is_connected and (source := first_source(CACHE_CLIENT, manifests)):
        question = "the code does not name REDIS_URL, and localhost has no Valkey. Does the app use it? How is it set?"
        app.account.declare("database", "connection to Valkey", source).ask(question, Risk.FAILURE)
