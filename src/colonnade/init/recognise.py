"""From a folder to an app of a spec."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from pathlib import Path, PurePosixPath
from typing import NamedTuple

from colonnade.errors import UserError
from colonnade.init import compose, django, dockerfile, health, heroku_files, node_image, questions, web_app
from colonnade.init.account import Kind
from colonnade.init.build_steps import add_compilers, add_prestart, add_timeout
from colonnade.init.command_variables import PROFILE, keep_site_variables, profile_variables, source_profile
from colonnade.init.compose_file import read_compose
from colonnade.init.databases import add_database
from colonnade.init.declared_start import Start, declared_start, import_folder
from colonnade.init.declared_web import run_as_declared
from colonnade.init.deployment_files import COMPOSE, FOR_DEVELOPERS, deployment_files, list_unread, read_files
from colonnade.init.documents import read_text
from colonnade.init.environment import add_variables, ask_about_dyno, set_variables
from colonnade.init.example_variables import read_examples
from colonnade.init.expected_extensions import add_expected_extensions
from colonnade.init.exposure import ask_about_exposure
from colonnade.init.found_app import FoundApp
from colonnade.init.front_ends import add_front_end
from colonnade.init.greenlets import serve_with_greenlets
from colonnade.init.manifests import read_manifests
from colonnade.init.processes import DEVELOPMENT
from colonnade.init.project_texts import read_project
from colonnade.init.python_image import ImageNeed, image_need, move_into_image
from colonnade.init.python_needs import (
    add_needs,
    add_sqlite,
    ask_about_migrations,
    note_unparsed,
)
from colonnade.init.python_version import add_python
from colonnade.init.request_limits import add_request_limits
from colonnade.init.services import add_queue
from colonnade.init.settings_modules import SETTINGS, settings_chain, settings_module
from colonnade.init.site_values import database_url
from colonnade.init.sources import DEVELOPERS, Module, named_from, read_modules
from colonnade.init.spec_text import app_table
from colonnade.init.stacks import add_conventions
from colonnade.init.start_scripts import deployment_scripts
from colonnade.init.variables import Variable, dialects, variables
from colonnade.init.volumes import name_variables
from colonnade.init.workers import add_workers
from colonnade.spec import user_text

PLATFORMS = (PurePosixPath("fly.toml"), PurePosixPath("config/deploy.yml"))
"""A project with one of these has its compose file for development."""
POSTGRES = re.compile(r"image:.*(postgres|postgis|pgvector)")


def recognise(root: Path) -> FoundApp | None:
    """Return the Python app in `root`, else an app with a compose file, a Dockerfile or a package.json, else None."""
    files = deployment_files(root)
    app = _python_app(root, files)
    if app is None or _is_tool(app, root):
        app = _image_app(root, files)
    if app:
        add_queue(app, root)
        list_unread(app, files)
        texts = read_project(root, list(map(str, files)))
        add_database(app, texts, read_manifests(app, root))
        add_request_limits(app, read_manifests(app, root))
        name_variables(app)
        add_expected_extensions(app, texts)
        ask_about_exposure(app, texts)
        _refuse_garbled(app, root)
        if app.secrets:
            app.remarks.insert(0, f"secrets that only you have: colonnade secrets set {app.secrets[0]}")
    return app


def _refuse_garbled(app: FoundApp, root: Path) -> None:
    """Raise UserError if a value of the spec comes from a file in another code page.

    That is harmless in a comment. The file's reader names the position.
    """
    if "\ufffd" in json.dumps(app_table(app), ensure_ascii=False):
        for path in (root / entry.source for entry in app.account.entries if entry.state == "used"):
            if path.is_file():
                user_text.read_text(path)


def _is_tool(app: FoundApp, root: Path) -> bool:
    """Return whether a Python app is in a subfolder of a project in another language.

    A package.json is no sign of that.
    """
    manifests = (name for name in dockerfile.MANIFESTS if name != "package.json")
    return app.path != "." and (root / "Dockerfile").is_file() and any((root / name).is_file() for name in manifests)


def _compose_name(root: Path, files: Sequence[PurePosixPath]) -> str | None:
    """Choose a complete compose file for production or PostgreSQL, else the default, else the nearest."""
    names = [str(file) for file in files if re.fullmatch(COMPOSE, file.name)]
    default = next((name for name in compose.FILES if name in names), None)
    # A file without the database only overrides parts of another.
    others = [name for name in names if not FOR_DEVELOPERS.search(name) and POSTGRES.search(read_text(root / name))]
    preferred = (name for word in ("prod", "postgres") for name in others if word in name)
    return next(preferred, default or next(iter(others), None))


class _Reading(NamedTuple):
    """A Python app after its source and its deployment files are read."""

    app: FoundApp
    modules: tuple[Module, ...]
    variables: Sequence[Variable]
    start: Start | None


def _read_declared(root: Path, files: Sequence[PurePosixPath], modules: tuple[Module, ...]) -> _Reading | None:
    """Reads a Python app, and again if it declares other settings or another module than its source suggests."""
    reading = _read(root, files, modules)
    if reading is None:
        return None
    app, start = reading.app, reading.start
    if app.framework == "Django":
        of_shell = (profile_variables(root) or {}) | (start.variables if start else {})
        settings = of_shell.get(SETTINGS) or app.declared_settings or _settings_of_target(reading)
        is_other = settings not in (django.project_settings(app), app.env[SETTINGS])
        if is_other and re.fullmatch(r"\w[\w.]{0,200}", settings) and settings_chain(root / app.path, settings):
            return _read(root, files, modules, settings=settings)
    elif start and (folder := import_folder(app, root, start)):
        if folder != app.path:
            modules = tuple(named_from(root / folder, m) for m in modules if m.path.is_relative_to(root / folder))
        if folder != app.path or not app.keys[app.start_key].startswith(f"{start.module}:"):
            return _read(root, files, modules, module=start.module) or reading
    return reading


def _settings_of_target(reading: _Reading) -> str:
    """Returns the default settings of the module that is started, if those of wsgi.py are others."""
    by_name, app = {module.name: module for module in reading.modules}, reading.app
    usual = settings_module(by_name.get(app.keys[app.start_key].partition(":")[0]))
    started = settings_module(by_name.get(reading.start.module)) if reading.start else None
    return started if started and started != usual and started.rpartition(".")[2] not in DEVELOPERS else ""


def _read(
    root: Path,
    files: Sequence[PurePosixPath],
    modules: tuple[Module, ...],
    settings: str | None = None,
    module: str = "",
) -> _Reading | None:
    if app := django.recognise(root, modules, settings):
        modules = tuple(named_from(root / app.path, m) for m in modules if m.path.is_relative_to(root / app.path))
        add_workers(app, modules, django.installed(root, app))
    elif app := web_app.recognise(root, modules, module) or web_app.of_procfile(root, modules):
        add_workers(app, modules)
    else:
        return None
    app_variables = variables(root, modules)
    url = database_url(text for module in modules for text in dialects(module))
    if url and "DATABASE_URL" in {variable.name for variable in app_variables}:
        app.env["DATABASE_URL"] = url
    app.optional = {variable.name for variable in app_variables if not variable.required}
    app.scripts = deployment_scripts(root, (str(file) for file in files if not FOR_DEVELOPERS.search(str(file))))
    read_files(app, root, files)
    if name := _compose_name(root, files):
        try:
            compose.read_services(app, root, read_compose(root, root / name), name)
        except UserError as error:
            app.account.declare("file", name, name).ask(questions.unreadable(error.problem))
    return _Reading(app, modules, app_variables, declared_start(app, root))


def _python_app(root: Path, files: Sequence[PurePosixPath]) -> FoundApp | None:
    parsed = read_modules(root)
    reading = _read_declared(root, files, tuple(module for module in parsed if module.path.stem not in DEVELOPERS))
    if reading is None:
        return None
    app, modules, app_variables, start = reading
    add_variables(app, root, app_variables)
    if "DYNO" not in app.env and (module := next((m for m in modules if "DYNO" in m.texts), None)):
        ask_about_dyno(app, module.path.relative_to(root).as_posix())
    read_examples(app, root, {text for module in modules for text in module.texts})
    add_needs(app, root)
    _add_steps(app, root)
    _add_start(app, root, start)
    python = add_python(app, root)
    ask_about_migrations(app, root)
    note_unparsed(app, root, parsed)
    # A variable of compose may be for the image's entry point, which does not run.
    read = [f"{variable.name} {app.env.get(variable.name)}" for variable in app_variables]
    if app.framework != "Django" and not re.search(r"\$\{DATABASE_|'DATABASE_URL ", str(read)):
        add_sqlite(app, root, modules)
    _declare_suggested(app)

    if need := image_need(app, root, python):
        in_image = _in_own_image(app, root, files, app_variables)
        return _explained(in_image, need) if in_image else _in_written_image(app, root, python, need)
    heroku_files.read_slugignore(app, root)
    if file := next((name for name in dockerfile.NAMES if (root / app.path / name).is_file()), None):
        kind = next(kind for kind in ("asgi", "wsgi", "command") if kind in app.keys)
        source = str(PurePosixPath(app.path, file))
        reason = f'to run the app in its image, write dockerfile = "{file}" instead of {kind}'
        app.account.declare("file", source, source).leave_out(reason)
        app.remarks.append(reason)
    return app


def _add_steps(app: FoundApp, root: Path) -> None:
    """Add what the project's own deployment installs and runs before the app starts."""
    heroku_files.read_aptfile(app, root)
    add_front_end(app, root, app.scripts)
    heroku_files.read_hooks(app, root)
    hook = read_text(root / heroku_files.POST_COMPILE) if heroku_files.POST_COMPILE in str(app.commands) else ""
    add_compilers(app, app.scripts, hook)
    add_prestart(app, root)
    add_timeout(app, root, app.scripts)


def _add_start(app: FoundApp, root: Path, start: Start | None) -> None:
    """Starts the app and its commands as the project declares."""
    profile = profile_variables(root)
    set_variables(app, root, profile or {}, PROFILE)
    if start:
        run_as_declared(app, root, start, needs_shell=profile is None)
    serve_with_greenlets(app, root)
    keep_site_variables(app)
    if profile is None:
        source_profile(app, root)


def _in_own_image(
    python_app: FoundApp, root: Path, files: Sequence[PurePosixPath], app_variables: Sequence[Variable]
) -> FoundApp | None:
    """Return the app in the image of the project's Dockerfile; None if no Dockerfile starts it for production."""
    app = _image_app(root, files) if dockerfile.recognise(root, files) else None
    if app is None or "dockerfile" not in app.image:
        return None
    command = app.keys.get("command") or dockerfile.default_command(app, root)
    text = read_text(root / app.path / str(app.image["dockerfile"]))
    if DEVELOPMENT.search(command) or not (command or "ENTRYPOINT" in text) or not re.search(r"(?i)python|pip", text):
        return None
    add_variables(app, root, app_variables)
    if "migrate" in python_app.keys and "migrate" not in app.keys:
        app.put(app.account.declare("build step", "migrate", "the source"), "migrate", python_app.keys["migrate"])
    if not (app.processes or app.jobs):
        app.processes, app.jobs = python_app.processes, python_app.jobs
    if python_app.uploads and not app.uploads:
        app.uploads = python_app.uploads
    app.timeout = python_app.timeout
    _declare_suggested(app)
    return app


def _in_written_image(app: FoundApp, root: Path, python: str, need: ImageNeed) -> FoundApp:
    move_into_image(app, root, python, need)
    if not app.account.used_for("command"):
        app.account.declare("process", "web", "the source").use("command")
    return _explained(app, need)


def _explained(app: FoundApp, need: ImageNeed) -> FoundApp:
    app.remarks.insert(0, f"{need.reason} ({need.source}), so the app runs in an image, which podman or docker builds")
    return app


def _declare_suggested(app: FoundApp) -> None:
    """Declare the commands and folders that only the source shows."""
    keys: dict[str, Kind] = {key: "build step" for key in ("collect", "migrate") if key in app.keys}
    keys |= {f"{table}.{name}": "process" for table in ("processes", "jobs") for name in getattr(app, table)}
    if app.uploads:
        keys["uploads"] = "volume"
    for key, kind in keys.items():
        if not app.account.used_for(key):
            app.account.declare(kind, key.rpartition(".")[2], "the source").use(key)


def _image_app(root: Path, files: Sequence[PurePosixPath]) -> FoundApp | None:
    app = dockerfile.recognise(root, files)
    name = None if app and set(PLATFORMS) & set(files) else _compose_name(root, files)
    if name:
        services = read_compose(root, root / name)
        of_compose = compose.recognise(root, services, name)
        # An example for other people names the published image of this Dockerfile.
        if of_compose and not (app and "image" in of_compose.image and name not in compose.FILES):
            app = of_compose
        if app:
            compose.read_services(app, root, services, name)
    app = app or node_image.recognise(root)
    if app is None:
        return None
    read_files(app, root, files)
    add_conventions(app, root)
    read_examples(app, root)
    if "dockerfile" in app.image:
        dockerfile.read_dockerfile(app, root)
    elif (root / "Dockerfile").is_file():
        # The published image is most likely built from it.
        dockerfile.review_start(app, root, "Dockerfile")
    dockerfile.add_checked_port(app)
    if "health" not in app.keys:
        health.choose(app, (), "/")
    return app
