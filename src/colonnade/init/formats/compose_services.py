"""Tells the services of a compose file apart: which is the app, and how its image is built."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from colonnade.init.declarations import FOR_DEVELOPMENT, is_source
from colonnade.init.formats.compose_file import Service
from colonnade.init.formats.dockerfile_syntax import read_stages
from colonnade.init.formats.roles import role_of
from colonnade.init.project.documents import as_command, as_text, read_text

FILES = ("compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml")
SERVER = re.compile(
    r"\b(rails s(erver)?|puma|gunicorn|uvicorn|phx\.server|(npm|pnpm|yarn)( run)? start|artisan serve)\b"
)
DEVELOPMENT_STAGE = re.compile(r"dev(elop(ment)?)?|local|test")
PRODUCTION_STAGE = re.compile(r"prod(uction)?|release|runtime")


class Build(NamedTuple):
    context: str
    dockerfile: str
    """The Dockerfile's path, relative to the context."""
    target: str


def web_build(root: Path, services: Mapping[str, Service], python_folder: str | None) -> Build | None:
    """Returns how the app's image is built, with a Dockerfile and a stage for production if the project has them."""
    web = web_service(services, python_folder)
    if web is None or "build" not in services[web]:
        return None
    build = services[web]["build"]
    context = build["context"]
    file = as_text(build.get("dockerfile", "Dockerfile"))
    usual = re.sub(r"[.-](dev|development|local)$", "", file)
    if any(map(is_source, mounts(services[web]))) and Path(file).parent.name and context == ".":
        usual = "Dockerfile"
    if usual != file and (root / context / usual).is_file():
        return Build(context, usual, "")
    target = as_text(build.get("target"))
    if DEVELOPMENT_STAGE.fullmatch(target):
        stages = read_stages(read_text(root / context / file), file)
        target = next(filter(PRODUCTION_STAGE.fullmatch, stages), target)
    return Build(context, file, target)


def is_for_development(service: Service) -> bool:
    return bool(FOR_DEVELOPMENT.search(as_command(service.get("command")))) or any(map(is_source, mounts(service)))


def web_service(services: Mapping[str, Service], folder: str | None = None) -> str | None:
    """Returns the service that is most likely the app.

    `folder` is that of a Python app: its service is built from it or from a folder above.
    """
    built = {as_text(service["image"]) for service in services.values() if "build" in service and "image" in service}

    def rank(name: str) -> tuple[bool, ...]:
        """Returns a sort key that puts the likeliest web service first."""
        service = services[name]
        is_built = "build" in service or as_text(service.get("image")) in built
        is_named = name in ("web", "app", "django", "server", "backend", "api")
        has_port = "ports" in service or "expose" in service
        serves = SERVER.search(as_command(service.get("command")))
        return not is_built, "profiles" in service, not (is_named and has_port), not serves, not has_port, not is_named

    def can_be_app(service: Service) -> bool:
        if is_proxy(service):
            return False
        if "build" not in service:
            return "image" in service and not role_of(as_text(service["image"]))
        context = service["build"]["context"]
        if role_of(folder_of(service["build"])):
            return False
        return folder is None or context == "." or f"{folder}/".startswith(f"{context}/")

    return min((name for name, service in services.items() if can_be_app(service)), key=rank, default=None)


def folder_of(build: Mapping[str, object]) -> str:
    """Returns the folder of a service's Dockerfile, whose name tells the service's role."""
    return as_text(build.get("dockerfile")).rpartition("/")[0] or as_text(build["context"])


def is_proxy(service: Service) -> bool:
    """Returns whether the service runs a web server. It may have the app's image, for the static files."""
    return bool(re.match(r"(\S*/)?(nginx|openresty|caddy)( |$)", as_command(service.get("command"))))


def has_image_of(service: Service, web: Service) -> bool:
    """Returns whether the service has the same build or the same image as the web service."""
    if "build" in service and "build" in web:
        defaults = {"context": ".", "dockerfile": "Dockerfile", "target": None}
        return all(service["build"].get(key, value) == web["build"].get(key, value) for key, value in defaults.items())
    return "image" in service and service["image"] == web.get("image")


def with_source(root: Path, service: Service) -> Service:
    """Marks each mounted package of Python as the source, whatever its name."""
    volumes = dict(service.get("volumes", {}))
    for key, mount in volumes.items():
        origin, _, rest = mount.partition(":")
        if origin.startswith(".") and (root / origin / "__init__.py").is_file():
            volumes[key] = f".:{rest}"
    return service | {"volumes": volumes} if volumes else service


def mounts(service: Service) -> list[str]:
    """Returns a service's mounts. The folder that the image is built from is the source, whatever its name."""
    context = re.escape(service.get("build", {}).get("context", "."))
    return [re.sub(rf"^\./{context}/?:", ".:", mount) for mount in service.get("volumes", {}).values()]
