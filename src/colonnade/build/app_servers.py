"""The app server's own packages, pinned: an app that names one in its requirements keeps its own version."""

from __future__ import annotations

import re

from colonnade.model.app import App

PACKAGES = {
    # It takes uvloop's event loop when that is there, which is faster than Python's own.
    "granian": ("granian==2.8.7", "uvloop==0.23.0"),
    "gunicorn": ("gunicorn==27.0.1",),
    "uvicorn": ("uvicorn==0.54.0", "httptools==0.9.0", "uvloop==0.23.0"),
}
REPLACED = ("uwsgi", "mod-wsgi")
"""Application servers that need a compiler; colonnade's own serves in their place."""

DRIVERS = frozenset({"psycopg", "psycopg-binary", "psycopg2", "psycopg2-binary", "psycopg-c"})
DRIVER = "psycopg[binary]==3.3.10"
SITE_SETTINGS = "colonnade_settings.py"
"""Written by `colonnade init` for a Django project, which may have known SQLite only."""


def missing_driver(app: App, present: frozenset[str]) -> tuple[str, ...]:
    """Returns the driver that Django needs for PostgreSQL, if the requirements lack it."""
    return (DRIVER,) if (app.path / SITE_SETTINGS).is_file() and not present & DRIVERS else ()


def missing_for_celery(app: App, present: frozenset[str]) -> tuple[str, ...]:
    """Returns what Celery's transport for Valkey imports, if the app uses Valkey and the requirements lack it.

    A project that comes from RabbitMQ has no `redis`. Since kombu 5.7 only `celery[redis]` requires `packaging`.
    """
    is_broker = any("BROKER" in name and "${REDIS_URL}" in value for name, value in app.env)
    if "celery" not in present or not (is_broker or "redis" in present):
        return ()
    return tuple(name for name in ("redis", "packaging") if name not in present)


def missing_server(app: App, present: frozenset[str]) -> tuple[str, ...]:
    """Returns what to add to requirements that already name `present`; nothing for an app that is a command."""
    if app.command is not None:
        return ()
    return tuple(pin for pin in PACKAGES[app.server] if normalised(pin) not in present)


def normalised(requirement: str) -> str:
    """Returns the project's name as package indexes compare it: `Flask_Login>=1 ; x` is `flask-login`."""
    name = re.match(r"[A-Za-z0-9][A-Za-z0-9._-]*", requirement)
    return re.sub(r"[-_.]+", "-", name.group()).lower() if name else ""
