"""Finds a project's Python app, and reads what the app declares for a release without an image, or for its image."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from colonnade.init import questions
from colonnade.init.declarations import Command, Declaration, Doubt, Key, Note, Unused, Variable, web_command
from colonnade.init.formats import heroku
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.variable_files import read_examples
from colonnade.init.project.deployment_files import PROCFILE
from colonnade.init.project.documents import as_table, read_document, read_text
from colonnade.init.project.manifests import install_command
from colonnade.init.python import django, web_app
from colonnade.init.python.commands import for_release, read_start
from colonnade.init.python.sources import DEVELOPERS, Module
from colonnade.init.python.variables import variables

STARTS_PYTHON = re.compile(r"(?m)^web:.*\b(?:python3?|gunicorn|uvicorn|waitress-serve)\b")
FAILS_ONCE = "after a failover, each idle connection fails one request"


@dataclass(frozen=True, slots=True)
class PythonApp:
    framework: str
    folder: str
    """Relative to the project's folder."""
    modules: tuple[Module, ...]
    project: django.Project | None = None
    entries: Sequence[web_app.Entry] = ()
    """The applications of other frameworks than Django, the most likely first."""


def find_python_app(root: Path, parsed: Sequence[Module]) -> PythonApp | None:
    """Returns the app of a known framework, or of any framework if a Procfile starts it with Python."""
    modules = tuple(module for module in parsed if module.path.stem not in DEVELOPERS)
    if project := django.find(root, modules):
        return PythonApp("Django", project.folder.relative_to(root).as_posix(), project.modules, project)
    if entries := web_app.find(modules):
        return PythonApp(entries[0].kind, web_app.folder_of(root, entries[0]), modules, entries=entries)
    if modules and STARTS_PYTHON.search(read_text(root / PROCFILE)):
        return PythonApp("Python", ".", modules)
    return None


def release_folder(app: PythonApp, declared: Sequence[Declaration]) -> str:
    """Returns the folder that is shipped. A platform runs its commands in the project's folder."""
    return "." if web_command(declared) else app.folder


def read_for_release(app: PythonApp, deployment: Deployment, declared: Sequence[Declaration]) -> Iterator[Declaration]:
    """Yields all declarations of an app that runs without an image. `declared` are those of its deployment's files."""
    root, path = deployment.root, release_folder(app, declared)
    declared = [for_release(root, path, item) if isinstance(item, Command) else item for item in declared]
    web = web_command(declared)
    start = list(read_start(root, web)) if web else list(_review_replaced_start(declared))
    module = next((str(key.value) for key in start if isinstance(key, Key) and key.key in ("wsgi", "asgi")), "")
    module = module.partition(":")[0]
    declared = [*start, *(item for item in declared if item is not web)]
    if app.project:
        yield from django.read_for_release(root, app.project, path, declared, module)
    else:
        yield from declared
        yield from web_app.read(root, app.entries, path, module, is_started=bool(web))
        yield from variables(root, app.modules)
    yield from heroku.read_aptfile(deployment)
    yield from heroku.read_scripts(deployment)
    yield from _read_front_end(deployment, path)
    yield from _read_of_any_app(app, root)
    may_be_heroku = PROCFILE in deployment.files or not deployment.files
    if may_be_heroku and (reader := next((m for m in app.modules if b"DYNO" in m.text and "DYNO" in m.texts), None)):
        source = reader.path.relative_to(root).as_posix()
        yield Doubt("setting", "DYNO", source, questions.DYNO, ("env.DYNO", "web.1"), unless="env.DYNO")


def _review_replaced_start(declared: Sequence[Declaration]) -> Iterator[Doubt]:
    """Yields a question about a server for development, in whose place the source's application runs."""
    for command in (item for item in declared if isinstance(item, Command) and item.runs == "web"):
        yield Doubt("process", command.name, command.source, questions.other_start(command.text))


def read_for_image(app: PythonApp, deployment: Deployment) -> Iterator[Declaration]:
    """Yields what the source declares beside its image, which runs as it is."""
    root = deployment.root
    if app.project:
        yield from django.read_for_image(root, app.project, deployment.context)
    else:
        yield from variables(root, app.modules)
    yield from _read_of_any_app(app, root)


def _read_of_any_app(app: PythonApp, root: Path) -> Iterator[Declaration]:
    """Yields the examples of variables that the source names, and notes on its libraries and unread files."""
    text = b"\n".join(module.text for module in app.modules)
    yield from (item for item in read_examples(root) if not isinstance(item, Variable) or item.name.encode() in text)
    if b"pool_pre_ping" not in text and b"SQLAlchemy(" in text:
        yield Note(f'{FAILS_ONCE}: set SQLALCHEMY_ENGINE_OPTIONS = {{"pool_pre_ping": True}}')
    elif b"pool_pre_ping" not in text and re.search(rb"create_(async_)?engine\(", text):
        yield Note(f"{FAILS_ONCE}: give SQLAlchemy's engine pool_pre_ping=True")
    if match := re.search(rb"(BackgroundScheduler|AsyncIOScheduler|APScheduler)\(", text):
        yield Note(f"each worker that starts {match[1].decode()} repeats its tasks: start it in a process with once")


def _read_front_end(deployment: Deployment, path: str) -> Iterator[Declaration]:
    """Yields `build` for the package.json in the app's folder."""
    folder = deployment.root / path
    if not (folder / "package.json").is_file():
        return
    source, install = Path(path, "package.json").as_posix(), install_command(folder)
    scripts = as_table(read_document(folder / "package.json").get("scripts"))
    # Heroku's buildpack runs heroku-postbuild in place of build.
    names = ("heroku-postbuild", "build") if PROCFILE in deployment.files else ("build",)
    if script := next((name for name in names if name in scripts), None):
        steps = [*([] if (folder / "node_modules").is_dir() else [install]), f"{install.split()[0]} run {script}"]
        yield Key("build step", script, source, "build", " && ".join(steps))
    else:
        yield Unused("file", source, source, "it has no script that builds files for the app")
        yield Note(f'{source} is not used: if pages need its packages, set build = "{install}"')
