"""Docker Compose: the web service is the app, others with its image are processes, and the site replaces the rest."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from pathlib import Path

from colonnade.init import questions
from colonnade.init.declarations import (
    BuildArgument,
    Command,
    Declaration,
    Doubt,
    FileRead,
    Key,
    Note,
    Runs,
    Service,
    Unused,
    Variable,
    Volume,
)
from colonnade.init.formats.compose_file import read_compose
from colonnade.init.formats.compose_services import (
    folder_of,
    has_image_of,
    is_for_development,
    is_proxy,
    mounts,
    web_service,
    with_source,
)
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.dockerfile import read_health_check, read_ports
from colonnade.init.formats.fields import Field
from colonnade.init.formats.roles import role_of
from colonnade.init.formats.variable_files import read_variable_file
from colonnade.init.project.documents import as_command

NO_PLACE = {
    "privileged": "an app is never root",
    "cap_add": "an app has no capabilities",
    "devices": "an app has no devices",
    "secrets": "colonnade secrets set NAME makes a variable of one, not a file",
    "working_dir": "commands start in the image's WORKDIR, or in the folder of a Python app",
}
"""The keys of a service that the site cannot honour, each with the reason."""


def read_services(deployment: Deployment, source: str, python_folder: str | None) -> Iterator[Declaration]:
    """Yields the declarations of all services of a compose file."""
    root = deployment.root
    compose = read_compose(root, root / source)
    yield from (FileRead(os.path.relpath(path, root), source) for path in compose.files[1:])
    services = {name: Field(with_source(root, service)) for name, service in compose.services.items()}
    web = web_service(compose.services, python_folder)
    for name, service in services.items():
        if name == web:
            yield from _read_web(root, name, services, source)
        elif web and has_image_of(service.value, services[web].value) and not is_proxy(service.value):
            yield from _read_worker(name, services, services[web], source)
        else:
            yield from _read_other_service(name, service, source)
        yield from service.unused(source, f"{name}.")
    yield from Field(compose.other_keys).unused(source)


def _image_of(service: Field) -> str:
    """Returns a name that shows the service's role."""
    if is_proxy(service.value):
        return "nginx"
    if not service["build"]:
        return service["image"].text() or "no image"
    folder = folder_of(service["build"].value)
    return folder if role_of(folder) else f'an image built from "{folder}"'


def _read_other_service(name: str, service: Field, source: str) -> Iterator[Declaration]:
    """Yields a service that the site does not run."""
    if re.match(r"(chown|chmod|mkdir) ", as_command(service["command"].value)):
        yield Unused("service", name, source, "it prepares a volume, which the site does itself")
        return
    for mount in mounts(service.value):
        if ":/docker-entrypoint-initdb.d" in mount:
            yield Note(f"{mount.partition(':')[0]} does not set up the site's database; db import can")
    yield Service(name, source, _image_of(service))


def _take_mounts(service: Field) -> list[str]:
    """Returns the service's mounts, and marks its `volumes` as read."""
    for mount in service["volumes"].table().values():
        mount.text()
    return mounts(service.value)


def _read_web(root: Path, name: str, services: dict[str, Field], source: str) -> Iterator[Declaration]:
    """Yields the web service's build, command, ports, health check, volumes and variables."""
    service = services[name]
    # These have chosen the deployment's image.
    for field in (service["image"], *(service["build"][key] for key in ("context", "dockerfile", "target"))):
        field.text()
    for argument, value in service["build"]["args"].table().items():
        yield BuildArgument(Variable(argument, source, value.text()))
    command, entrypoint = service["command"].command(), service["entrypoint"].command()
    if service["entrypoint"]:
        # compose drops the image's CMD with its ENTRYPOINT, and the spec's `entrypoint` keeps it.
        yield Key("setting", f"{name}.entrypoint", source, "entrypoint", command and entrypoint)
    if command or entrypoint:
        yield Command(name, source, command or entrypoint, "web")
    yield from read_ports([*service["ports"].texts(), *service["expose"].texts()], source)
    yield from read_health_check(service["healthcheck"]["test"].command(), source)
    proxies = (other for other in services.values() if role_of(_image_of(other)) == "proxy")
    served = {mount.partition(":")[0] for proxy in proxies for mount in mounts(proxy.value)}
    yield from (Volume(mount, source, mount.partition(":")[0] in served) for mount in _take_mounts(service))
    # The first declaration of a variable counts: `environment`, and then the last file.
    for variable, value in service["environment"].table().items():
        yield Variable(variable, source, value.text())
    for file in reversed(service["env_file"].texts()):
        yield from read_variable_file(root, file, source, services)
    if is_for_development(service.value):
        yield Note(f"{name} in {source} is for development: check its image and values")
    yield from _unsupported(name, service)


def _read_worker(name: str, services: dict[str, Field], web: Field, source: str) -> Iterator[Declaration]:
    """Yields the command of a service that has the app's image, and what it has besides the web service's keys."""
    service = services[name]
    for key, field in service.table().items():
        if field.value == web[key].value:
            field.take_copy()
    command, entrypoint = service["command"].command(), service["entrypoint"].command()
    if service["profiles"] and not web["profiles"]:
        yield Unused("process", name, source, "compose starts it only on request: it has profiles")
        return
    has_web_entrypoint = web["command"] and service["entrypoint"].value == web["entrypoint"].value
    conditions = (other["depends_on"][name].value for other in services.values())
    runs_once = "service_completed_successfully" in conditions or service["restart"].value in ("no", "false")
    runs: Runs = "once" if runs_once else "always"
    yield Command(
        name,
        source,
        command if has_web_entrypoint else f"{entrypoint} {command}".strip(),
        "unknown" if service["profiles"] else runs,
        copies=service["deploy"]["replicas"].text() or service["scale"].text(),
        stop_signal=service["stop_signal"].text(),
        stop_time=service["stop_grace_period"].text(),
    )
    if service["ports"]:
        yield Note(f"{name} has a port, and processes get no requests: to serve visitors, make it an app")
    for variable, value in service["environment"].table().items():
        if value.text() != web["environment"][variable].value:
            yield Doubt("variable", variable, source, questions.of_worker_alone(variable))
    yield from (Volume(mount, source) for mount in _take_mounts(service) if mount not in mounts(web.value))
    yield from _unsupported(name, service)


def _unsupported(name: str, service: Field) -> Iterator[Note]:
    return (Note(f"{name}.{key} is not supported: {NO_PLACE[key]}") for key in service.table() if key in NO_PLACE)
