"""Gives each declaration its fate: a key of the spec, a reason to leave it out, or a question."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import partial
from typing import assert_never

from colonnade.init import questions
from colonnade.init.declarations import (
    BuildArgument,
    Command,
    Declaration,
    Doubt,
    FileRead,
    Key,
    NewFile,
    Note,
    Service,
    Unused,
    Variable,
    Volume,
)
from colonnade.init.formats.roles import role_of
from colonnade.init.translate.draft import Draft
from colonnade.init.translate.environment import add_build_argument, add_variables
from colonnade.init.translate.processes import add_command
from colonnade.init.translate.volumes import add_volumes

REPLACED = {
    "postgres": "the site's PostgreSQL",
    "cache": "the site's Valkey",
    "proxy": "the site's load balancers and web servers",
}
EXTENSIONS = {"postgis": "postgis", "timescale": "timescaledb", "pgvector": "vector"}
"""By a word in the name of the database's image."""


def translate(draft: Draft, declarations: Sequence[Declaration]) -> None:
    """Adds the declarations to the draft. Where two disagree, the first counts; defaults and questions come last."""
    variables, volumes, roles = list[Variable](), list[Volume](), dict[str, str]()
    defaults, doubts = list[Key](), list[Doubt]()
    for item in declarations:
        match item:
            case Key(is_default=True):
                defaults.append(item)
            case Key():
                _add_key(draft, item)
            case Command():
                add_command(draft, item)
            case Service():
                roles |= dict.fromkeys((item.name, item.host), _add_service(draft, item))
            case Variable():
                variables.append(item)
            case Volume():
                volumes.append(item)
            case BuildArgument():
                add_build_argument(draft, item)
            case Doubt():
                doubts.append(item)
            case Unused():
                draft.account.declare(item.kind, item.name, item.source).leave_out(item.reason)
            case FileRead():
                draft.account.declare("file", item.name, item.source).use("apps.web")
            case NewFile():
                draft.files[item.path] = item.text
            case Note():
                draft.notes.append(item.text)
            case _:
                assert_never(item)
    add_variables(draft, variables, roles)
    add_volumes(draft, volumes, variables)
    for default in defaults:
        _add_key(draft, default)
    _add_doubts(draft, doubts)


def _add_key(draft: Draft, key: Key) -> None:
    entry = draft.account.declare(key.kind, key.name, key.source)
    is_secret = key.key.removeprefix("env.") in draft.keys.get("secrets", ())
    if key.key == "port" and not draft.in_image:
        entry.leave_out("the site gives each worker its port")
    elif key.is_default and (is_secret or draft.keys.get(key.key, key.value) != key.value):
        entry.leave_out("the deployment has another value")
    elif key.is_default and key.key in draft.keys:
        entry.use(key.key)
    else:
        draft.put(entry, key.key, key.value)
        draft.defaults |= {key.key} if key.is_default else set()


def _add_doubts(draft: Draft, doubts: Iterable[Doubt]) -> None:
    for doubt in (doubt for doubt in doubts if doubt.unless not in draft.keys):
        entry = draft.account.declare(doubt.kind, doubt.name, doubt.source)
        entry.ask(doubt.question, partial(draft.put, entry, *doubt.on_yes) if doubt.on_yes else None)


def _add_service(draft: Draft, service: Service) -> str:
    """Accounts for a service as replaced by the site, as a tool, or as a question. Returns its role."""
    role, image = role_of(service.image) or "app", service.image
    is_database = role in ("postgres", "database")
    entry = draft.account.declare("database" if is_database else "service", service.name, service.source)
    if role in REPLACED:
        entry.leave_out(f"replaced by {REPLACED[role]}")
    elif role == "tool":
        entry.leave_out(f"{image} is a tool beside the app")
    else:
        entry.ask(questions.MYSQL if re.search("mysql|mariadb|percona|jawsdb|cleardb", image) else questions.SERVICE)
    for name in (name for word, name in EXTENSIONS.items() if word in image):
        draft.put(draft.account.declare("extension", name, service.source), "database.extensions", [name])
        if name == "timescaledb":
            draft.notes.append("Debian's timescaledb lacks compression, jobs and continuous aggregates")
    return role
