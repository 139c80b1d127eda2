"""Checks the names under which the servers store the apps."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from colonnade.components import discover
from colonnade.spec.checks.problems import Problem
from colonnade.spec.tables.apps import AppTable


def problems(apps: Mapping[str, AppTable]) -> Iterator[Problem]:
    """Yield a problem for each name that a daemon or another app uses."""
    reserved = {name for component in discover().values() for name in component.reserved_names}
    stored_names = {name: app.stored_as or name for name, app in apps.items()}
    for name, stored in stored_names.items():
        keys = ("apps", name) if stored == name else ("apps", name, "stored_as")
        others = {other: other_stored for other, other_stored in stored_names.items() if other != name}
        if stored in reserved or stored.startswith("pg_"):
            hint = "choose another name: a database is named after it"
            yield Problem(keys, "the database or the cache uses this name itself", hint, at_key=True)
        for other, other_stored in others.items():
            if stored == f"{other_stored}_replica":
                hint = "choose another name: both would have the same database"
                yield Problem(keys, f"{other} reads its replicas under this name", hint, at_key=True)
            # Commands take both names of a renamed app, so neither name may mean another app.
            if stored != name and stored in (other, other_stored):
                hint = f"if {name} is the renamed app, give [apps.{other}] a name and a stored_as that no app has"
                yield Problem(keys, f"[apps.{other}] has the name {stored} too", hint)
