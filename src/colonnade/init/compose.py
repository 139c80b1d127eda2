"""Docker Compose: the web service is the app, others with its image are processes, and the site replaces the rest."""

from __future__ import annotations

import os
import re
from pathlib import Path

from colonnade.init import questions
from colonnade.init.compose_file import Service, read_compose
from colonnade.init.compose_services import (
    folder_of,
    has_image_of,
    is_for_development,
    is_proxy,
    mounts,
    web_build,
    web_service,
    with_source,
)
from colonnade.init.dockerfile import WITHOUT_IMAGE, add_health_check, add_ports
from colonnade.init.documents import as_command, as_text
from colonnade.init.environment import NOT_SET, add_build_argument, add_variables
from colonnade.init.fields import Field
from colonnade.init.found_app import FoundApp
from colonnade.init.interpolation import Unresolved
from colonnade.init.process_options import Declared
from colonnade.init.processes import add_process, add_web_command, not_started, process_key
from colonnade.init.services import add_service, role_of
from colonnade.init.site_values import by_name, by_url
from colonnade.init.variable_files import read_variable_file
from colonnade.init.variables import Variable
from colonnade.init.volumes import add_volumes

NO_EFFECT = {
    **dict.fromkeys(("version", "name", "container_name", "hostname", "labels", "image"), "it only names things"),
    **dict.fromkeys(("depends_on", "links", "networks"), "the app reaches the site's services by its variables"),
    **dict.fromkeys(("init", "tty", "stdin_open", "logging", "pull_policy", "develop"), "systemd runs the app"),
    **dict.fromkeys(("restart", "healthcheck"), "the site checks and restarts the app by its own rules"),
    "volumes": "only the folder of a volume counts",
    "user": "each app has its own user",
}
NO_PLACE = {
    "privileged": "an app is never root",
    "cap_add": "an app has no capabilities",
    "devices": "an app has no devices",
    "secrets": "colonnade secrets set NAME makes a variable of one, not a file",
    "working_dir": "commands start in the image's WORKDIR, or in the folder of a Python app",
}
"""The keys of a service that the site cannot honour, each with the reason."""


def recognise(root: Path, source: str) -> FoundApp | None:
    """Returns the app in the image of the web service; None if no service could be the app."""
    services = read_compose(root, root / source).services
    web = web_service(services)
    if web is None:
        return None
    app = FoundApp(source, ".")
    entry = app.account.declare("service", web, source)
    if build := web_build(root, services, None):
        app.path = build.context
        app.put(entry, "dockerfile", build.dockerfile)
        return app
    image = as_text(services[web]["image"])
    app.put(entry, "image", image)
    if isinstance(image, Unresolved):
        entry.ask(questions.IMAGE_NAME)
    elif (root / "Dockerfile").is_file():
        entry.ask(questions.OTHER_IMAGE)
    return app


def read_services(app: FoundApp, root: Path, source: str) -> None:
    """Accounts for all services of a compose file, whether or not the app runs in an image."""
    compose = read_compose(root, root / source)
    for path in compose.files[1:]:
        app.account.declare("file", os.path.relpath(path, root), source).use("apps.web")
    app.account.hand_over(compose.other_keys, source, NO_EFFECT)
    services = {name: with_source(root, service) for name, service in compose.services.items()}
    reasons = NO_EFFECT | NO_PLACE
    fields = {name: app.account.hand_over(services[name], source, reasons, f"{name}.") for name in services}
    web = web_service(services, None if app.image else app.path)
    workers = []
    for name, service in services.items():
        if web and name != web and has_image_of(service, services[web]) and not is_proxy(service):
            workers.append(name)
        elif name != web:
            _add_other_service(app, name, fields[name], source)
    if web is None:
        return
    app.hosts[web] = "app"
    proxies = (service for name, service in services.items() if app.hosts.get(name) == "proxy")
    served = {mount.partition(":")[0] for service in proxies for mount in mounts(service)}
    add_volumes(app, _take_mounts(fields[web]), source, served)
    _add_build(app, fields[web], source)
    _add_web(app, root, web, fields[web], source)
    for name in workers:
        _add_worker(app, name, fields[name], fields[web], _is_awaited(name, services), source)


def _add_other_service(app: FoundApp, name: str, fields: Field, source: str) -> None:
    """Records a compose service that the site does not run, and what replaces it or has to be asked."""
    service = fields.value
    fields.leave_out(f"the site does not run the service {name}")
    if re.match(r"(chown|chmod|mkdir) ", as_command(service.get("command"))):
        app.account.declare("service", name, source).leave_out("it prepares a volume, which the site does itself")
        return
    for mount in mounts(service):
        if ":/docker-entrypoint-initdb.d" in mount:
            app.remarks.append(f"{mount.partition(':')[0]} does not set up the site's database; db import can")
    image = fields["image"].text()
    if "build" in service:
        folder = folder_of(service["build"])
        image = folder if role_of(folder) else f'an image built from "{folder}"'
    add_service(app, name, "nginx" if is_proxy(service) else image or "no image", source)


def _take_mounts(service: Field) -> list[str]:
    """Returns the service's mounts, and marks its `volumes` as read."""
    for mount in service["volumes"].table().values():
        mount.text()
    return mounts(service.value)


def _add_build(app: FoundApp, service: Field, source: str) -> None:
    """Accounts for the web service's build. Its folder, Dockerfile and stage have chosen the deployment's files."""
    build = service["build"]
    for key in ("context", "dockerfile", "target"):
        build[key].text()
    if "image" in app.image:
        service["image"].text()
    if not app.image:
        build.leave_out(WITHOUT_IMAGE)
        return
    for name, argument in build["args"].table().items():
        add_build_argument(app, Variable(name, source, argument.text()))


def _add_web(app: FoundApp, root: Path, name: str, service: Field, source: str) -> None:
    """Adds the web service's command, ports, health check and variables to `app`."""
    command = service["command"].command()
    entrypoint = service["entrypoint"].command()
    if service["entrypoint"] and app.image:
        # compose drops the image's CMD with its ENTRYPOINT, and the spec's `entrypoint` keeps it.
        app.put(app.account.declare("setting", f"{name}.entrypoint", source), "entrypoint", command and entrypoint)
    elif entrypoint:
        app.has_own_entry_point = True
        command = f"{entrypoint} {command}".strip()
    if command or entrypoint or not app.image:
        add_web_command(app, name, command or entrypoint, source)
    add_ports(app, [*service["ports"].texts(), *service["expose"].texts()], source)
    add_health_check(app, service["healthcheck"]["test"].command(), source)
    variables = _variables(app, root, service, source)
    app.stated |= {variable.name: variable.value or "" for variable in variables}
    is_development = is_for_development(service.value)
    if is_development:
        parts = "image and values" if app.image else "values"
        app.remarks.append(f"{name} in {source} is for development: check its {parts}")
    if is_development and not app.image:
        _add_development_variables(app, root, variables)
    else:
        add_variables(app, root, variables)
    _note_unsupported(app, name, service)


def _add_development_variables(app: FoundApp, root: Path, variables: list[Variable]) -> None:
    """Leaves the values out. Only a URL in a variable such as DB_HOST counts, since it shows what the app expects."""
    for variable in variables:
        if by_url(variable.value or "") and "_HOST" in (by_name(variable.name, None, ()) or ""):
            add_variables(app, root, [variable])
        else:
            app.account.declare("variable", variable.name, variable.source).leave_out(NOT_SET)


def _is_awaited(name: str, services: dict[str, Service]) -> bool:
    """Returns whether another service starts only after this service has ended."""
    conditions = (service.get("depends_on", {}).get(name) for service in services.values())
    return "service_completed_successfully" in conditions


def _add_worker(app: FoundApp, name: str, service: Field, web: Field, is_awaited: bool, source: str) -> None:
    """Adds a compose service to `app` as a process, or records why it is left out."""
    for key, field in service.table().items():
        if field.value == web[key].value:
            field.take_copy()
    command = service["command"].command()
    if service["profiles"]:
        service.leave_out(f"the site does not run the service {name}")
        entry = app.account.declare("process", name, source)
        entry.leave_out("compose starts it only on request: it has profiles")
        if web["profiles"]:
            entry.ask(not_started(process_key(app, name, ""), command))
        return
    entrypoint = service["entrypoint"].command()
    if entrypoint != app.image.get("entrypoint"):
        command = f"{entrypoint} {command}".strip()
    runs_once = is_awaited or service["restart"].value in ("no", "false")
    declared = Declared(
        copies=service["deploy"]["replicas"].text() or service["scale"].text(),
        stop_signal=service["stop_signal"].text(),
        stop_time=service["stop_grace_period"].text(),
    )
    if add_process(app, name, command, source, "once" if runs_once else "always", declared).state == "left out":
        service.leave_out(f"the site does not run the service {name}")
        return
    if service["ports"]:
        app.remarks.append(f"{name} has a port, and processes get no requests: to serve visitors, make it an app")
    for variable, value in service["environment"].table().items():
        if value.text() != web["environment"][variable].value:
            question = questions.copied(variable) if variable in app.env else questions.no_value(variable)
            app.account.declare("variable", variable, source).ask(question)
    add_volumes(app, (mount for mount in _take_mounts(service) if mount not in mounts(web.value)), source)
    _note_unsupported(app, name, service)


def _note_unsupported(app: FoundApp, name: str, service: Field) -> None:
    app.remarks += [f"{name}.{key} is not supported: {NO_PLACE[key]}" for key in service.table() if key in NO_PLACE]


def _variables(app: FoundApp, root: Path, service: Field, source: str) -> list[Variable]:
    """Returns a service's variables. `environment` counts before a file, and a later file before an earlier file."""
    variables = []
    for file in service["env_file"].texts():
        variables += read_variable_file(app, root, file, source)
    variables += [Variable(name, source, value.text()) for name, value in service["environment"].table().items()]
    latest = {variable.name: variable for variable in variables}
    for variable in variables:
        if (other := latest[variable.name]) is not variable:
            app.account.declare("variable", variable.name, variable.source).leave_out(f"{other.source} sets it")
    return list(latest.values())
