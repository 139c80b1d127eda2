"""What follows from an app's packages. A package does not show how the project runs it, so a command is a question."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence

from colonnade.init import questions
from colonnade.init.declarations import Declaration, Doubt, Key, commands_in, value_of

LONG_POLLS = {r"(?i)socket[.-]?io(?!-client)": "/socket.io/", r"\bmessage_bus\b": "/message-bus/"}
SESSION_IN_WORKER = re.compile(
    r"(?i)\b(?:(?:socket|engine)[.-]?io|sockjs|streamlit)\b(?![.-]?(?:client|parser|emitter))"
)
"""Packages whose session spans several requests, and lives in the worker that has opened it."""
OF_DJANGO = {
    "django-rq": "python manage.py rqworker default --with-scheduler",
    "django-dramatiq": "python manage.py rundramatiq",
    "django-q2?": "python manage.py qcluster",
    "django-background-tasks": "python manage.py process_tasks",
    "huey": "python manage.py run_huey",
    "procrastinate": "python manage.py procrastinate worker",
}
WORKERS = {
    "celery": "celery -A {package} worker --loglevel info",
    "rq": "rq worker --url $REDIS_URL --with-scheduler",
    "dramatiq": "dramatiq MODULE",
    "huey": "huey_consumer MODULE.huey",
    "procrastinate": "procrastinate --app MODULE.app worker",
    "sidekiq": "bundle exec sidekiq",
    "good_job": "bundle exec good_job start",
    "delayed_job_active_record": "./bin/rails jobs:work",
    "laravel/horizon": "php artisan horizon",
}
"""The usual command of each package's worker."""
MIGRATORS = {
    "flask-migrate": "flask --app {target} db upgrade",
    "alembic": "alembic upgrade head",
    "@prisma/client": "npx prisma migrate deploy",
}
DRIVER = re.compile(
    r"""(?i)postgre|pgsql|jackc/pgx|lib/pq|["']pg(-promise)?["']|doctrine/(dbal|orm)|psycopg|asyncpg|pg8000|aiopg"""
)


def read_packages(
    manifests: Mapping[str, str], declared: Sequence[Declaration], *, is_django: bool
) -> Iterator[Declaration]:
    """Yields the keys that packages need, and questions about a worker or a migration that nothing starts."""
    for source, text in manifests.items():
        for package, path in LONG_POLLS.items():
            if re.search(package, text):
                yield Key("setting", f"long polls at {path}", source, "long_requests", [path])
        if match := SESSION_IN_WORKER.search(text):
            yield Key("setting", f"sessions of {match[0]}", source, "sticky", True)
    target = str(value_of(declared, "wsgi") or value_of(declared, "asgi") or "MODULE")
    names = {"target": target.removesuffix("()"), "package": re.split("[.:]", target)[0] if is_django else "MODULE"}
    has_process = any(command.runs != "web" and command.name != "release" for command in commands_in(declared))
    workers = OF_DJANGO | {name: WORKERS[name] for name in ("celery", "rq", "dramatiq")} if is_django else WORKERS
    if not has_process and (worker := _first_package(manifests, workers)):
        name, source, command = worker
        question = questions.not_started("processes.worker", command.format(**names))
        yield Doubt("process", f"a worker for {name}", source, question)
    drivers = (("", source, "COMMAND") for source, text in manifests.items() if DRIVER.search(text))
    is_asked = any(isinstance(item, Doubt) and item.name.startswith("migration") for item in declared)
    if not is_asked and (migrator := _first_package(manifests, MIGRATORS) or next(drivers, None)):
        _, source, command = migrator
        yield Doubt("build step", "migrations", source, questions.migrations(command.format(**names)), unless="migrate")


def _first_package(manifests: Mapping[str, str], commands: Mapping[str, str]) -> tuple[str, str, str] | None:
    """Returns the first of these packages that the app has, with its manifest and its command."""
    for package, command in commands.items():
        for source, text in manifests.items():
            if match := re.search(rf"(?i)(?<![\w/-]){package.replace('-', '[-_]')}(?![\w/-])", text):
                return match[0], source, command
    return None
