"""Chooses a project's deployment, collects the declarations of its readers, and has them translated."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from colonnade.init.declarations import Declaration, Note, web_command
from colonnade.init.formats.choose_deployment import Project, choose_deployment
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.dockerfile import read_dockerfile, read_image
from colonnade.init.formats.read_deployment import list_unread, read_files
from colonnade.init.formats.start_commands import review_start
from colonnade.init.formats.variable_files import read_examples
from colonnade.init.project.deployment_files import deployment_files
from colonnade.init.project.manifests import OF_OTHERS, OF_PYTHON, read_manifests
from colonnade.init.project.private_files import hiding_private_files
from colonnade.init.python import read_app
from colonnade.init.python.python_version import read_python
from colonnade.init.python.read_app import PythonApp
from colonnade.init.python.sources import read_modules
from colonnade.init.stacks import node_image
from colonnade.init.stacks.build_variables import declared_arguments
from colonnade.init.stacks.conventions import framework_folder, read_conventions
from colonnade.init.stacks.packages import read_packages
from colonnade.init.translate.draft import Draft
from colonnade.init.translate.translate import translate
from colonnade.model.progress import silent
from colonnade.spec import user_text

STARTS = ("wsgi", "asgi", "dockerfile", "image", "command")
"""An app has one of these keys."""


@dataclass(frozen=True, slots=True)
class Recognised:
    framework: str
    deployment: Deployment
    draft: Draft


def recognise(
    root: Path, wanted: str | None = None, app_servers: int = 1, log: Callable[[str], None] = silent
) -> Recognised | None:
    """Returns the app of the project in `root`, or None. `wanted` is the first file of a deployment."""
    with hiding_private_files(root) as private:
        modules = read_modules(root, log)
        python = read_app.find_python_app(root, modules)
        python = None if python and _is_tool(python, root) else python
        project = Project(root, deployment_files(root), python.folder if python else None)
        deployment = choose_deployment(project, wanted)
        declared = list(read_files(deployment, project.python_folder))
        if deployment.has_image:
            app: Recognised | None = _in_own_image(project, deployment, declared, python, app_servers)
        elif python:
            app = _from_python_source(deployment, declared, python, app_servers)
        else:
            app = _in_new_image(deployment, declared, app_servers)
        if app is None or not app.draft.keys.keys() & set(STARTS):
            return None
        listed = {entry.source for entry in app.draft.account.entries}
        unread = [file for file in project.files if file not in listed]
        translate(app.draft, [*list_unread(deployment, unread, private.hidden - listed)])
    _refuse_garbled(app.draft, root)
    return app


def _is_tool(python: PythonApp, root: Path) -> bool:
    """Returns whether a Python app is in a subfolder of a project in another language. A package.json is no sign."""
    is_of_other = any((root / name).is_file() for name in OF_OTHERS if name != "package.json")
    return python.folder != "." and (root / "Dockerfile").is_file() and is_of_other


def _in_own_image(
    project: Project, deployment: Deployment, of_files: list[Declaration], python: PythonApp | None, app_servers: int
) -> Recognised:
    """Returns the app in the deployment's image, which runs as it is."""
    declared = [*read_image(deployment), *of_files]
    declared += declared_arguments(deployment, declared)
    if python:
        of_framework = [*read_app.read_for_image(python, deployment)]
        without = [name for name in project.files if name == "Procfile"] or project.requirements
        of_framework += [Note(f"to run the app without its image: init --from {name}") for name in without[:1]]
    else:
        of_framework = [*read_conventions(deployment, declared), *read_examples(project.root)]
    of_dockerfile = list(read_dockerfile(deployment, [*declared, *of_framework]))
    # The image sets a variable that the source needs, and a framework of another language knows better than its image.
    declared += [*of_dockerfile, *of_framework] if python else [*of_framework, *of_dockerfile]
    folder = python.folder if python else framework_folder(deployment).path
    draft = _translated(deployment.context, True, app_servers, _with_needs(declared, project.root, folder, python))
    return Recognised(python.framework if python else deployment.files[0], deployment, draft)


def _from_python_source(
    deployment: Deployment, of_files: list[Declaration], python: PythonApp, app_servers: int
) -> Recognised:
    """Returns a Python app that runs without an image."""
    root, path = deployment.root, read_app.release_folder(python, of_files)
    declared = [*read_app.read_for_release(python, deployment, of_files), *read_python(deployment, path)]
    draft = _translated(path, False, app_servers, _with_needs(declared, root, path, python))
    return Recognised(python.framework, deployment, draft)


def _in_new_image(deployment: Deployment, of_files: list[Declaration], app_servers: int) -> Recognised | None:
    """Returns an app of Node.js, whose Dockerfile init writes."""
    if not (node := node_image.read(deployment, of_files)):
        return None
    framework, declared = node
    draft = _translated(".", True, app_servers, _with_needs(declared, deployment.root, "."))
    return Recognised(framework, deployment, draft)


def _with_needs(
    declared: list[Declaration], root: Path, folder: str, python: PythonApp | None = None
) -> list[Declaration]:
    """Returns the declarations with what follows from the web command, and from the packages in the app's folder."""
    if web := web_command(declared):
        declared = [*declared, *review_start(web.name, web.source, f"{web.text}\n{web.script}")]
    manifests = read_manifests(root, folder, OF_PYTHON if python else OF_OTHERS)
    return [*declared, *read_packages(manifests, declared)]


def _translated(path: str, in_image: bool, app_servers: int, declarations: Sequence[Declaration]) -> Draft:
    draft = Draft(path, in_image, app_servers)
    translate(draft, declarations)
    return draft


def _refuse_garbled(draft: Draft, root: Path) -> None:
    """Raises UserError if a value comes from a file in another code page. The file's reader names the position."""
    for key in (key for key, value in draft.keys.items() if isinstance(value, str) and "\ufffd" in value):
        for path in (root / entry.source for entry in draft.account.used_for(key)):
            if path.is_file():
                user_text.read_text(path)
