"""What follows from an app's packages. A package does not show how the project runs it, so a command is a question."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence

from colonnade.init import questions
from colonnade.init.declarations import Declaration, Doubt, Key, commands_in

LONG_POLLS = {r"(?i)socket[.-]?io(?!-client)": "/socket.io/", r"\bmessage_bus\b": "/message-bus/"}
SESSION_IN_WORKER = re.compile(
    r"(?i)\b(?:(?:socket|engine)[.-]?io|sockjs|streamlit)\b(?![.-]?(?:client|parser|emitter))"
)
"""Packages whose session spans several requests, and lives in the worker that has opened it."""
QUEUE = re.compile(
    r"(?i)(?<![\w/-])(?:(?:django[-_])?(?:celery|rq|dramatiq|huey|procrastinate)|django[-_](?:q2?|background[-_]tasks)"
    r"|sidekiq|good_job|delayed_job_active_record|laravel/horizon)(?![\w/-])"
)
DATABASE = re.compile(
    r"""(?i)postgre|pgsql|jackc/pgx|lib/pq|["']pg(-promise)?["']|doctrine/(dbal|orm)|psycopg|asyncpg|pg8000|aiopg"""
    r"|alembic|flask[-_]migrate|@prisma/client"
)


def read_packages(manifests: Mapping[str, str], declared: Sequence[Declaration]) -> Iterator[Declaration]:
    """Yields the keys that packages need, and questions about a worker or a migration that nothing starts."""
    for source, text in manifests.items():
        for package, path in LONG_POLLS.items():
            if re.search(package, text):
                yield Key("setting", f"long polls at {path}", source, "long_requests", [path])
        if match := SESSION_IN_WORKER.search(text):
            yield Key("setting", f"sessions of {match[0]}", source, "sticky", True)
    has_process = any(command.runs != "web" and command.name != "release" for command in commands_in(declared))
    queues = [(match[0], source) for source, text in manifests.items() if (match := QUEUE.search(text))]
    if queues and not has_process:
        name, source = queues[0]
        yield Doubt("process", f"a worker for {name}", source, questions.not_started("processes.worker", "COMMAND"))
    sources = [source for source, text in manifests.items() if DATABASE.search(text)]
    if sources and not any(isinstance(item, Doubt) and item.name.startswith("migration") for item in declared):
        yield Doubt("build step", "migrations", sources[0], questions.migrations("COMMAND"), unless="migrate")
