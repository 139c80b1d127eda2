"""Chooses the one deployment that `init` translates. Files for different hosts contradict each other."""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path, PurePosixPath
from posixpath import normpath

from colonnade.errors import Exit, UserError
from colonnade.init.declarations import FOR_DEVELOPMENT
from colonnade.init.formats import compose_services
from colonnade.init.formats.compose_file import read_compose
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.dockerfile_syntax import start_words
from colonnade.init.formats.roles import role_of
from colonnade.init.project.deployment_files import (
    COMPOSE,
    DOCKERFILE,
    FLY,
    FOR_DEVELOPERS,
    HEROKU,
    KAMAL,
    OTHER_COMPOSE,
    PROCFILE,
)
from colonnade.init.project.documents import as_command, as_table, as_text, read_document, read_text
from colonnade.init.project.manifests import OF_PYTHON, is_of_other_language, manifest_paths

POSTGRES = re.compile(r"image:.*(postgres|postgis|pgvector)")
FOR_PYTHON = re.compile(r"(?i)python|\b(pip3?|uv|poetry|gunicorn|uvicorn|uwsgi|daphne|hypercorn|granian|fastapi)\b")


@dataclass(frozen=True)
class Project:
    root: Path
    files: Sequence[str]
    """All files that describe a deployment."""
    python_folder: str | None
    """The folder of the project's Python app, which can also run without an image."""

    def matching(self, pattern: str) -> list[str]:
        """Returns the files of a kind, without those for development."""
        return [file for file in self.files if re.fullmatch(pattern, file) and not FOR_DEVELOPERS.search(file)]

    @property
    def requirements(self) -> list[str]:
        """Returns the files with which `--from` chooses the Python source alone."""
        return manifest_paths(self.root, self.python_folder, OF_PYTHON) if self.python_folder else []


def choose_deployment(project: Project, wanted: str | None) -> Deployment:
    """Returns the deployment whose first file is `wanted`, or else the most likely deployment for production."""
    names = _first_files(project)
    name = wanted or next(iter(names), None)
    if name is None or name in project.requirements:
        deployment = Deployment(project.root)
    elif name in project.files and (named := _deployment(project, name, is_wanted=bool(wanted))):
        deployment = named
    else:
        choices = (*names, *project.requirements[:1])
        hint = f"name one of these: {', '.join(choices)}" if choices else "leave the option out"
        problem = f"expected a deployment file that init reads and git does not ignore, got {name}"
        raise UserError("--from", problem, hint, exit_code=Exit.USAGE)
    return replace(deployment, others=tuple(other for other in names if other not in deployment.files))


def _first_files(project: Project) -> list[str]:
    """Returns the first file of each deployment, the most likely for production first."""
    platforms = [name for name in (KAMAL, FLY) if name in project.files]
    heroku, compose = _heroku_files(project)[:1], _compose_files(project)
    if project.python_folder:
        # Python needs no image that is made for development.
        compose = [name for name in compose if not _is_for_development(project, name)]
    is_heroku_first = _starts_web(project) and any(_is_for_development(project, name) for name in compose[:1])
    middle = [*heroku, *compose] if is_heroku_first else [*compose, *heroku]
    return [*platforms, *middle, *_production_dockerfiles(project)]


def _deployment(project: Project, name: str, *, is_wanted: bool) -> Deployment | None:
    """Returns the deployment that begins with this file; None for a file that init cannot translate."""
    dockerfile = next(iter(_production_dockerfiles(project)), None)
    if name in (KAMAL, FLY):
        return _of_platform(project, name)
    if name in _heroku_files(project):
        is_without_image = is_wanted and project.python_folder
        return _with_dockerfile(project, _heroku_files(project), None if is_without_image else dockerfile)
    if re.fullmatch(f"{COMPOSE}|{OTHER_COMPOSE}", name):
        return _of_compose(project, name)
    if re.fullmatch(DOCKERFILE, name):
        return _with_dockerfile(project, [], name)
    return None


def _with_dockerfile(project: Project, files: Sequence[str], dockerfile: str | None, target: str = "") -> Deployment:
    """Returns a deployment that builds the Dockerfile in the project's folder, or in its own if that is a project."""
    if dockerfile is None:
        return Deployment(project.root, tuple(files))
    folder = PurePosixPath(dockerfile).parent
    has_python = any(next((project.root / folder).glob(name), None) for name in OF_PYTHON)
    is_project = is_of_other_language(project.root / folder) or has_python
    return Deployment(project.root, (*files, dockerfile), dockerfile, str(folder) if is_project else ".", target)


def _of_compose(project: Project, name: str) -> Deployment:
    """Returns the deployment that builds the image of compose's web service, or runs its ready image."""
    services = read_compose(project.root, project.root / name).services
    if build := compose_services.web_build(project.root, services, project.python_folder):
        dockerfile = normpath(f"{build.context}/{build.dockerfile}")
        return Deployment(project.root, (name, dockerfile), dockerfile, build.context, build.target)
    web = compose_services.web_service(services, project.python_folder)
    own = next(iter(_dockerfiles(project)), None)
    # An example for other people names the published image of the project's Dockerfile.
    if web is None or (own and (name not in compose_services.FILES or project.python_folder)):
        return _with_dockerfile(project, [name], own)
    return Deployment(project.root, (name,), image=as_text(services[web]["image"]))


def _of_platform(project: Project, name: str) -> Deployment:
    """Returns Kamal's or Fly's deployment. Without a Dockerfile, both use Heroku's buildpacks."""
    build = as_table(read_document(project.root / name).get("build" if name == FLY else "builder"))
    named = normpath(as_text(build.get("dockerfile")))
    dockerfile = named if (project.root / named).is_file() else next(iter(_dockerfiles(project)), None)
    if dockerfile is None:
        return Deployment(project.root, (name, *_heroku_files(project)))
    return _with_dockerfile(project, [name], dockerfile, as_text(build.get("target") or build.get("build-target")))


def _heroku_files(project: Project) -> list[str]:
    files = [name for name in HEROKU if name in project.files]
    # Expo has an app.json too, and any shell has a .profile.
    if "app.json" in files and '"expo"' in read_text(project.root / "app.json"):
        files.remove("app.json")
    return [name for name in files if name != ".profile" or PROCFILE in files]


def _starts_web(project: Project) -> bool:
    return PROCFILE in project.files and bool(re.search(r"(?m)^web:", read_text(project.root / PROCFILE)))


def _compose_files(project: Project) -> list[str]:
    """Returns the complete compose files: for production or PostgreSQL first, then the default, then the nearest."""
    default = [name for name in compose_services.FILES if name in project.files][:1]
    # A file without the database only overrides parts of another.
    complete = [name for name in project.matching(COMPOSE) if POSTGRES.search(read_text(project.root / name))]
    preferred = [name for word in ("prod", "postgres") for name in complete if word in name]
    return list(dict.fromkeys((*preferred, *default, *complete)))


def _is_for_development(project: Project, compose_file: str) -> bool:
    """Returns whether a compose file does not start the app as production would. Its reader reports an error."""
    with suppress(UserError):
        services = read_compose(project.root, project.root / compose_file).services
        web = compose_services.web_service(services, project.python_folder)
        if web is None or compose_services.is_for_development(services[web]):
            return True
        if project.python_folder:
            deployment = _of_compose(project, compose_file)
            command = as_command(services[web].get("command") or services[web].get("entrypoint"))
            return not (deployment.dockerfile and (command or _starts_for_production(deployment)))
    return False


def _starts_for_production(deployment: Deployment) -> bool:
    """Returns whether the Dockerfile starts a program that is not for development. Its reader reports an error."""
    with suppress(UserError):
        start = " ".join(start_words(deployment.stage(), name) for name in ("ENTRYPOINT", "CMD")).strip()
        return bool(start) and not FOR_DEVELOPMENT.search(start)
    return True


def _production_dockerfiles(project: Project) -> list[str]:
    """Returns the Dockerfiles that can run as they are. An app in another language than Python has no other choice."""
    return [
        name
        for name in _dockerfiles(project)
        if not project.python_folder or _starts_for_production(_with_dockerfile(project, [], name))
    ]


def _dockerfiles(project: Project) -> list[str]:
    """Returns the Dockerfiles that may build the app: at the top first, then with a port, as others build tools."""
    paths = [PurePosixPath(file) for file in project.matching(DOCKERFILE)]
    paths = [path for path in paths if not role_of(path.parent.name)]
    if project.python_folder:
        paths = [path for path in paths if _builds_python_app(project.root, path, project.python_folder)]

    def rank(path: PurePosixPath) -> tuple[bool, ...]:
        """Returns a sort key that prefers a usual name, the app's folder, and then a file with EXPOSE."""
        is_usual = path.name in ("Dockerfile", "Containerfile")
        is_below = bool(path.parent.name) and str(path.parent) != project.python_folder
        return not is_usual, is_below, is_below and "EXPOSE" not in read_text(project.root / path)

    return [str(path) for path in sorted(paths, key=rank)]


def _builds_python_app(root: Path, dockerfile: PurePosixPath, python_folder: str) -> bool:
    """Returns whether a Dockerfile is for Python, and is not in the folder of another Python program."""
    is_above = PurePosixPath(python_folder).is_relative_to(dockerfile.parent)
    is_of_other = not is_above and any((root / dockerfile.parent).glob("*.py"))
    return not is_of_other and bool(FOR_PYTHON.search(read_text(root / dockerfile)))
