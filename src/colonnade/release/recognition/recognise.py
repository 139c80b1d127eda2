"""From a folder to an app of a spec."""

from __future__ import annotations

from pathlib import Path

from colonnade.release.recognition import compose, django, dockerfile, web_app
from colonnade.release.recognition.found_app import FoundApp
from colonnade.release.recognition.sources import DEVELOPERS, Module, named_from, read_modules
from colonnade.release.recognition.variables import database_url, dialects, fill, variables
from colonnade.release.recognition.workers import add_workers


def recognise(root: Path) -> FoundApp | None:
    """The Python application in `root`, else one with a compose file or a Dockerfile; None where there is none."""
    modules = tuple(module for module in read_modules(root) if module.path.stem not in DEVELOPERS)
    if app := django.recognise(root, modules):
        modules = tuple(named_from(root / app.path, m) for m in modules if m.path.is_relative_to(root / app.path))
        add_workers(app, modules, django.installed(root, app))
    elif app := web_app.recognise(root, modules):
        add_workers(app, modules)
    else:
        return compose.recognise(root) or dockerfile.recognise(root)
    _fill_variables(app, modules)
    if file := next((name for name in dockerfile.NAMES if (root / app.path / name).is_file()), None):
        kind = next(kind for kind in ("asgi", "wsgi", "command") if kind in app.keys)
        app.remarks.append(
            f'{file} is not used; to run the app in its image, write dockerfile = "{file}" instead of {kind}'
        )
    return app


def _fill_variables(app: FoundApp, modules: tuple[Module, ...]) -> None:
    app_variables = variables(modules)
    filled = fill(app_variables)
    app.env = {**filled.env, **app.env}
    url = database_url(text for module in modules for text in dialects(module))
    if url and "DATABASE_URL" in {variable.name for variable in app_variables}:
        app.env["DATABASE_URL"] = url
    app.secrets += filled.secrets
    app.env |= dict.fromkeys(filled.open, "")
    if filled.secrets:
        app.remarks.append(f"secrets that only you have: colonnade secrets set {filled.secrets[0]}")
    if filled.open:
        app.remarks.append(f"values that only you know: {', '.join(filled.open)} in env")
