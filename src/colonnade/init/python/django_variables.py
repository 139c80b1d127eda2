"""The site's values for the variables behind Django's settings. Django fixes what each setting means."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path

from colonnade.init.declarations import Note, Variable
from colonnade.init.python.django_files import Settings, table_of
from colonnade.init.python.settings_modules import SETTINGS
from colonnade.init.python.sources import Module
from colonnade.init.python.variables import variable_of, variables

REPLACED = {
    "SECRET_KEY": "${SECRET_KEY}",
    "ALLOWED_HOSTS": "${DOMAIN}",
    "CSRF_TRUSTED_ORIGINS": "https://${DOMAIN}",
    "DATABASES.default": "${DATABASE_URL}",
    **{f"DATABASES.default.{key}": f"${{DATABASE_{key}}}" for key in ("HOST", "PORT", "NAME", "USER", "PASSWORD")},
}
"""The settings that the site's own file sets anew."""
OF_QUEUES = {"CELERY_BROKER_URL": "${REDIS_URL}", "BROKER_URL": "${REDIS_URL}"}


def with_site_values(
    root: Path, modules: Iterable[Module], settings: Settings, *, are_replaced: bool
) -> Iterator[Variable | Note]:
    """Yields the variables that the project reads. With `are_replaced`, a default for REPLACED needs no value."""
    feeds = {name: path for path, value in _leaves(settings) if (name := variable_of(value))}
    for variable in variables(root, modules):
        if isinstance(variable, Note):
            yield variable
            continue
        path = feeds.get(variable.name, "")
        is_needed = variable.required or not are_replaced
        site_value = OF_QUEUES.get(path) or (REPLACED.get(path, "") if is_needed else "")
        if not (are_replaced and variable.name == SETTINGS):
            yield replace(variable, site_value=site_value)


def _leaves(settings: Settings) -> Iterator[tuple[str, ast.expr]]:
    """Yields each setting's expression, and those of the default database, by a path such as `DATABASES.default`."""
    yield from ((name, value) for name, value in settings.values.items() if name in REPLACED | OF_QUEUES)
    if default := settings.table("DATABASES").get("default"):
        yield "DATABASES.default", default
        yield from ((f"DATABASES.default.{key}", value) for key, value in table_of(default).items())
