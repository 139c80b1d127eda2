"""Runs the readers of `init` in their order, and returns the app that they have found in a folder."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from colonnade.init import compose, django, dockerfile, health, heroku_files, node_image, web_app
from colonnade.init.account import Kind
from colonnade.init.build_steps import add_compilers, add_prestart, add_timeout
from colonnade.init.build_variables import pass_to_build, read_for_build
from colonnade.init.choose_deployment import Project, choose_deployment
from colonnade.init.command_variables import PROFILE, keep_site_variables, profile_variables, source_profile
from colonnade.init.compose_services import FILES
from colonnade.init.databases import add_database
from colonnade.init.declared_start import Start, declared_start, import_folder
from colonnade.init.declared_web import run_as_declared
from colonnade.init.deployment import Deployment
from colonnade.init.deployment_files import COMPOSE, OTHER_COMPOSE, PROCFILE, deployment_files
from colonnade.init.documents import read_text
from colonnade.init.environment import add_variables, ask_about_dyno, set_variables
from colonnade.init.expected_extensions import add_expected_extensions
from colonnade.init.exposure import ask_about_exposure
from colonnade.init.found_app import FoundApp
from colonnade.init.front_ends import add_front_end
from colonnade.init.greenlets import serve_with_greenlets
from colonnade.init.manifests import read_manifests
from colonnade.init.private_files import hiding_private_files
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
from colonnade.init.read_deployment import list_unread, read_files
from colonnade.init.request_limits import add_request_limits
from colonnade.init.settings_modules import SETTINGS, settings_chain, settings_module
from colonnade.init.site_values import database_url
from colonnade.init.sources import DEVELOPERS, Module, named_from, read_modules
from colonnade.init.spec_text import app_table
from colonnade.init.stacks import add_conventions
from colonnade.init.variable_files import read_examples
from colonnade.init.variables import Variable, dialects, variables
from colonnade.init.volumes import name_variables
from colonnade.init.workers import add_workers
from colonnade.spec import user_text


def recognise(root: Path, wanted: str | None = None) -> FoundApp | None:
    """Returns the Python app in `root`, else an app in an image, else None. `wanted` is a deployment's first file."""
    with hiding_private_files(root) as private:
        project = Project(root, deployment_files(root), wanted)
        app = _python_app(project)
        if app is None or _is_tool(app, root):
            app = _image_app(root, choose_deployment(project, None))
        if app is None:
            return None
        _add_needs_of_any_app(app, root)
        list_unread(app, root, project.files, private.hidden)
    app.account.close()
    _refuse_garbled(app, root)
    _note_secrets(app)
    return app


def _add_needs_of_any_app(app: FoundApp, root: Path) -> None:
    texts = read_project(root, list(app.deployment.files))
    manifests = read_manifests(app, root)
    add_database(app, texts, manifests)
    add_request_limits(app, manifests)
    name_variables(app)
    add_expected_extensions(app, texts)
    ask_about_exposure(app, texts)


def _note_secrets(app: FoundApp) -> None:
    """Says how the secrets get their values."""
    generated = [name for name in app.secrets if name in app.generated]
    if generated:
        command = f"openssl rand -hex 32 | colonnade secrets set {generated[0]}"
        app.remarks.insert(0, f"Heroku generates {', '.join(generated)}: copy the value, or run {command}")
    if others := [name for name in app.secrets if name not in generated]:
        app.remarks.insert(0, f"secrets that only you have: colonnade secrets set {others[0]}")


def _refuse_garbled(app: FoundApp, root: Path) -> None:
    """Raises UserError if a value of the spec comes from a file in another code page.

    That is harmless in a comment. The file's reader names the position.
    """
    if "\ufffd" in json.dumps(app_table(app), ensure_ascii=False):
        for path in (root / entry.source for entry in app.account.entries if entry.state == "used"):
            if path.is_file():
                user_text.read_text(path)


def _is_tool(app: FoundApp, root: Path) -> bool:
    """Returns whether a Python app is in a subfolder of a project in another language.

    A package.json is no sign of that.
    """
    manifests = (name for name in dockerfile.MANIFESTS if name != "package.json")
    return app.path != "." and (root / "Dockerfile").is_file() and any((root / name).is_file() for name in manifests)


class _Reading(NamedTuple):
    """A Python app after its source and its deployment files are read."""

    app: FoundApp
    modules: tuple[Module, ...]
    variables: Sequence[Variable]
    start: Start | None


def _read_declared(project: Project, modules: tuple[Module, ...]) -> _Reading | None:
    """Reads a Python app, and again if it declares other settings or another module than its source suggests."""
    reading = _read(project, modules)
    if reading is None:
        return None
    root = project.root
    app = reading.app
    start = reading.start
    if app.framework == "Django":
        of_shell = (profile_variables(app, root) or {}) | (start.variables if start else {})
        settings = of_shell.get(SETTINGS) or app.declared_settings or _settings_of_target(reading)
        is_other = settings not in (django.project_settings(app), app.env[SETTINGS])
        if is_other and re.fullmatch(r"\w[\w.]{0,200}", settings) and settings_chain(root / app.path, settings):
            return _read(project, modules, settings=settings)
    elif start and (folder := import_folder(app, root, start)):
        if folder != app.path:
            modules = tuple(named_from(root / folder, m) for m in modules if m.path.is_relative_to(root / folder))
        if folder != app.path or not app.keys[app.start_key].startswith(f"{start.module}:"):
            return _read(project, modules, module=start.module) or reading
    return reading


def _settings_of_target(reading: _Reading) -> str:
    """Returns the default settings of the module that is started, if those of wsgi.py are others."""
    by_name, app = {module.name: module for module in reading.modules}, reading.app
    usual = settings_module(by_name.get(app.keys[app.start_key].partition(":")[0]))
    started = settings_module(by_name.get(reading.start.module)) if reading.start else None
    return started if started and started != usual and started.rpartition(".")[2] not in DEVELOPERS else ""


def _read(
    project: Project, modules: tuple[Module, ...], settings: str | None = None, module: str = ""
) -> _Reading | None:
    """Recognises a Django or other Python web app and reads its deployment files. Returns None without an app."""
    root = project.root
    choose = partial(choose_deployment, project)
    if app := django.recognise(root, modules, choose, settings):
        modules = tuple(named_from(root / app.path, m) for m in modules if m.path.is_relative_to(root / app.path))
        add_workers(app, modules, django.installed(root, app))
    elif app := web_app.recognise(root, modules, module) or web_app.of_procfile(root, modules, choose(".")):
        app.deployment = choose(app.path)
        add_workers(app, modules)
    else:
        return None
    app_variables = variables(root, modules)
    url = database_url(text for module in modules for text in dialects(module))
    if url and "DATABASE_URL" in {variable.name for variable in app_variables}:
        app.env["DATABASE_URL"] = url
    app.optional = {variable.name for variable in app_variables if not variable.required}
    read_files(app, root)
    if app.deployment.dockerfile:
        dockerfile.read_for_python(app, root, app.deployment.dockerfile)
    return _Reading(app, modules, app_variables, declared_start(app, root))


def _python_app(project: Project) -> FoundApp | None:
    """Returns the project's Python app with all that it needs, in an image if it needs one, or None."""
    root = project.root
    parsed = read_modules(root)
    reading = _read_declared(project, tuple(module for module in parsed if module.path.stem not in DEVELOPERS))
    if reading is None:
        return None
    app, modules, app_variables, start = reading
    add_variables(app, root, app_variables)
    may_be_heroku = PROCFILE in app.deployment.files or not app.deployment.files
    if may_be_heroku and "DYNO" not in app.env and (module := next((m for m in modules if "DYNO" in m.texts), None)):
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
        in_image = _in_own_image(app, root, app_variables)
        return _explained(in_image, need) if in_image else _in_written_image(app, root, python, need)
    heroku_files.read_slugignore(app, root)
    if file := app.deployment.dockerfile:
        file = file.removeprefix(f"{app.path}/")
        app.remarks.append(f'to run the app in its image, write dockerfile = "{file}" instead of {app.start_key}')
    return app


def _add_steps(app: FoundApp, root: Path) -> None:
    """Adds what the project's own deployment installs and runs before the app starts."""
    heroku_files.read_aptfile(app, root)
    add_front_end(app, root)
    heroku_files.read_hooks(app, root)
    hook = read_text(root / heroku_files.POST_COMPILE) if heroku_files.POST_COMPILE in str(app.commands) else ""
    add_compilers(app, app.deployment.scripts, hook)
    add_prestart(app, root)
    add_timeout(app, root, app.deployment.scripts)


def _add_start(app: FoundApp, root: Path, start: Start | None) -> None:
    """Starts the app and its commands as the project declares."""
    profile = profile_variables(app, root)
    set_variables(app, root, profile or {}, PROFILE)
    if start:
        run_as_declared(app, root, start, needs_shell=profile is None)
    serve_with_greenlets(app, root)
    keep_site_variables(app)
    if profile is None:
        source_profile(app, root)


def _in_own_image(python_app: FoundApp, root: Path, app_variables: Sequence[Variable]) -> FoundApp | None:
    """Returns the app in the image of its deployment; None if no Dockerfile of that starts it for production."""
    app = _image_app(root, python_app.deployment) if python_app.deployment.dockerfile else None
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
    """Moves `app` into an image whose Dockerfile init writes, and returns it with the reason."""
    move_into_image(app, root, python, need)
    if not app.account.used_for("command"):
        app.account.declare("process", "web", "the source").use("command")
    return _explained(app, need)


def _explained(app: FoundApp, need: ImageNeed) -> FoundApp:
    """Returns `app`, after inserting a first remark on why it runs in an image."""
    app.remarks.insert(0, f"{need.reason} ({need.source}), so the app runs in an image, which podman or docker builds")
    return app


def _declare_suggested(app: FoundApp) -> None:
    """Declares the commands and folders that only the source shows."""
    keys: dict[str, Kind] = {key: "build step" for key in ("collect", "migrate") if key in app.keys}
    keys |= {f"{table}.{name}": "process" for table in ("processes", "jobs") for name in getattr(app, table)}
    if app.uploads:
        keys["uploads"] = "volume"
    for key, kind in keys.items():
        if not app.account.used_for(key):
            app.account.declare(kind, key.rpartition(".")[2], "the source").use(key)


def _with_image(root: Path, deployment: Deployment) -> FoundApp | None:
    """Returns an app with the image that compose runs, the deployment's Dockerfile, or a new one for Node.js."""
    first = "".join(deployment.files[:1])
    app = compose.recognise(root, first) if re.fullmatch(f"{COMPOSE}|{OTHER_COMPOSE}", first) else None
    # An example for other people names the published image of this Dockerfile.
    is_example = app and "image" in app.image and first not in FILES
    if deployment.dockerfile and (app is None or is_example):
        app = dockerfile.recognise(root, deployment.dockerfile)
    if app is None:
        return node_image.recognise(root, deployment)
    app.deployment = deployment
    if deployment.target:
        app.put(app.account.declare("build step", f"stage {deployment.target}", first), "target", deployment.target)
    return app


def _image_app(root: Path, deployment: Deployment) -> FoundApp | None:
    """Returns the app that runs in the deployment's image, or None if there is no image."""
    app = _with_image(root, deployment)
    if app is None:
        return None
    read_files(app, root)
    add_conventions(app, root)
    read_for_build(app, root)
    read_examples(app, root)
    if "dockerfile" in app.image:
        pass_to_build(app, root)
        dockerfile.read_for_image(app, root)
    elif deployment.dockerfile:
        # The published image is most likely built from it.
        app.account.declare("file", deployment.dockerfile, deployment.dockerfile).leave_out("compose names an image")
        dockerfile.review_start(app, root, deployment.dockerfile)
    dockerfile.add_checked_port(app)
    if "health" not in app.keys:
        health.choose(app, (), "/")
    return app
