"""Docker Compose: the web service is the app, others with its image are processes, and the site replaces the rest."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from pathlib import Path

from colonnade.init import questions
from colonnade.init.compose_file import ComposeFile, Service
from colonnade.init.dockerfile import add_health_check, add_ports, read_stages
from colonnade.init.documents import as_command, as_table, as_text, read_text
from colonnade.init.environment import NOT_SET, add_variables
from colonnade.init.example_variables import has_example
from colonnade.init.found_app import FoundApp
from colonnade.init.interpolation import Unresolved, assignments, malformed_lines
from colonnade.init.process_options import Declared
from colonnade.init.processes import DEVELOPMENT, SERVER, add_process, add_web_command, not_started, process_key
from colonnade.init.services import add_service, role_of
from colonnade.init.site_values import by_name, by_url
from colonnade.init.variables import Variable, is_secret
from colonnade.init.volumes import add_volumes, is_source

FILES = ("compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml")
READ = ("build", "image", "command", "entrypoint", "environment", "env_file", "volumes", "profiles", "restart")
READ_OF_WEB = (*READ, "ports", "expose", "healthcheck")
READ_OF_WORKER = (*READ, "scale", "stop_signal", "stop_grace_period")
NO_EFFECT = {
    **dict.fromkeys(("version", "name", "container_name", "hostname", "labels"), "it only names things"),
    **dict.fromkeys(("depends_on", "links", "networks"), "the app reaches the site's services by its variables"),
    **dict.fromkeys(("init", "tty", "stdin_open", "logging", "pull_policy", "develop"), "systemd runs the app"),
    "volumes": "the volumes of each service are listed",
    "healthcheck": "systemd restarts a process that ends",
    "user": "each app has its own user",
}
NO_PLACE = {
    "privileged": "an app is never root",
    "cap_add": "an app has no capabilities",
    "devices": "an app has no devices",
    "secrets": "colonnade secrets set NAME makes a variable of one, not a file",
    "working_dir": "commands start in the image's WORKDIR, or in the folder of a Python app",
}
"""Keys of a service, and why."""
DEVELOPMENT_STAGE = re.compile(r"dev(elop(ment)?)?|local|test")


def recognise(root: Path, compose: ComposeFile, source: str) -> FoundApp | None:
    """Return the app in the image of the web service; None if no service could be the app."""
    web = _web_service(compose.services)
    if web is None:
        return None
    app, service = FoundApp(source, "."), compose.services[web]
    if "build" not in service:
        entry = app.account.declare("service", web, source)
        app.put(entry, "image", as_text(service["image"]))
        if isinstance(service["image"], Unresolved):
            entry.ask(questions.IMAGE_NAME)
        elif (root / "Dockerfile").is_file():
            entry.ask(questions.OTHER_IMAGE)
        return app
    build = service["build"]
    app.path = build["context"]
    file = as_text(build.get("dockerfile", "Dockerfile"))
    usual = re.sub(r"[.-](dev|development|local)$", "", file)
    if any(map(is_source, _mounts(service))) and Path(file).parent.name and app.path == ".":
        usual = "Dockerfile"
    is_replaced = usual != file and (root / app.path / usual).is_file()
    app.put(app.account.declare("service", web, source), "dockerfile", usual if is_replaced else file)
    if "target" in build and not is_replaced:
        _add_target(app, root, as_text(build["target"]), source)
    for name, value in as_table(build.get("args")).items():
        entry = app.account.declare("build step", f"ARG {name}", source)
        if isinstance(value, Unresolved) or (value and is_secret(name, value)):
            entry.leave_out("it is secret or has no value, so the Dockerfile's default counts")
        else:
            app.put(entry, f"build_args.{name}", value)
    others = (key for key in build if key not in ("context", "dockerfile", "target", "args"))
    app.account.declare_keys(others, source, {}, f"{web}.build.")
    return app


def _add_target(app: FoundApp, root: Path, target: str, source: str) -> None:
    entry = app.account.declare("build step", f"stage {target}", source)
    stages = read_stages(read_text(root / app.path / str(app.image["dockerfile"])))
    production = next((name for name in stages if re.fullmatch(r"prod(uction)?|release|runtime", name)), None)
    if production and DEVELOPMENT_STAGE.fullmatch(target):
        app.put(entry, "target", production)
    else:
        app.put(entry, "target", target)


def _web_service(services: Mapping[str, Service], folder: str | None = None) -> str | None:
    """Return the service that is most likely the app.

    `folder` is that of a Python app: its service is built from it or from a folder above.
    """
    built = {as_text(service["image"]) for service in services.values() if "build" in service and "image" in service}

    def rank(name: str) -> tuple[bool, ...]:
        service = services[name]
        is_built = "build" in service or as_text(service.get("image")) in built
        is_named = name in ("web", "app", "django", "server", "backend", "api")
        has_port = "ports" in service or "expose" in service
        serves = SERVER.search(as_command(service.get("command")))
        return not is_built, "profiles" in service, not (is_named and has_port), not serves, not has_port, not is_named

    def can_be_app(service: Service) -> bool:
        if _is_proxy(service):
            return False
        if "build" not in service:
            return "image" in service and not role_of(as_text(service["image"]))
        context = service["build"]["context"]
        if role_of(_folder_of(service["build"])):
            return False
        return folder is None or context == "." or f"{folder}/".startswith(f"{context}/")

    return min((name for name, service in services.items() if can_be_app(service)), key=rank, default=None)


def _folder_of(build: Mapping[str, object]) -> str:
    """Return the folder of a service's Dockerfile, whose name tells the service's role."""
    return as_text(build.get("dockerfile")).rpartition("/")[0] or as_text(build["context"])


def _is_proxy(service: Service) -> bool:
    """Return whether the service runs a web server. It may have the app's image, for the static files."""
    return bool(re.match(r"(\S*/)?(nginx|openresty|caddy)( |$)", as_command(service.get("command"))))


def read_services(app: FoundApp, root: Path, compose: ComposeFile, source: str) -> None:
    """Account for all services of a compose file, whether or not the app runs in an image."""
    services = {name: _with_source(root, service) for name, service in compose.services.items()}
    for path in compose.files:
        app.account.declare("file", os.path.relpath(path, root), source).use("apps.web")
    if compose.refusal:
        app.remarks.append(f"compose refuses {source}, so init read it by itself: {compose.refusal}")
    app.account.declare_keys(compose.other_keys, source, NO_EFFECT)
    web = _web_service(services, None if app.image else app.path)
    own = [name for name in services if web and (name == web or _has_image_of(services[name], services[web]))]
    own = [name for name in own if not _is_proxy(services[name])]
    for name in (name for name in services if name not in own):
        if re.match(r"(chown|chmod|mkdir) ", as_command(services[name].get("command"))):
            app.account.declare("service", name, source).leave_out("it prepares a volume, which the site does itself")
            continue
        build = services[name].get("build")
        image = f'an image built from "{_folder_of(build)}"' if build else as_text(services[name].get("image"))
        for mount in (mount for mount in _mounts(services[name]) if ":/docker-entrypoint-initdb.d" in mount):
            app.remarks.append(f"{mount.partition(':')[0]} does not set up the site's database; db import can")
        add_service(app, name, "nginx" if _is_proxy(services[name]) else image or "no image", source)
    if web is None:
        return
    app.hosts[web] = "app"
    proxies = (service for name, service in services.items() if app.hosts.get(name) == "proxy")
    served = {mount.partition(":")[0] for service in proxies for mount in _mounts(service)}
    add_volumes(app, _mounts(services[web]), source, served)
    _add_web(app, root, web, services[web], source)
    awaited = {
        name
        for service in services.values()
        for name, condition in service.get("depends_on", {}).items()
        if condition == "service_completed_successfully"
    }
    for name in (name for name in own if name != web):
        _add_worker(app, root, name, services[name], services[web], name in awaited, source)


def _add_web(app: FoundApp, root: Path, name: str, service: Service, source: str) -> None:
    command, entrypoint = as_command(service.get("command")), as_command(service.get("entrypoint"))
    if "entrypoint" in service and app.image:
        # compose drops the image's CMD with its ENTRYPOINT, and the spec's `entrypoint` keeps it.
        app.put(app.account.declare("setting", f"{name}.entrypoint", source), "entrypoint", command and entrypoint)
    if command or entrypoint or not app.image:
        add_web_command(app, name, command or entrypoint, source)
    add_ports(app, [*service.get("ports", ()), *service.get("expose", ())], source)
    add_health_check(app, as_command(as_table(service.get("healthcheck")).get("test")), source)
    variables = _variables(app, root, service, source)
    app.stated |= {variable.name: variable.value or "" for variable in variables}
    is_for_development = DEVELOPMENT.search(command) or any(map(is_source, _mounts(service)))
    if is_for_development:
        parts = "image and values" if app.image else "values"
        app.remarks.append(f"{name} in {source} is for development: check its {parts}")
    if is_for_development and not app.image:
        # Only its values are for development. One of them shows that a variable takes a whole URL.
        urls = (variable for variable in variables if by_url(variable.value or ""))
        add_variables(app, root, [v for v in urls if "_HOST" in (by_name(v.name, None, ()) or "")])
        for variable in (variable for variable in variables if variable.name not in app.env):
            app.account.declare("variable", variable.name, variable.source).leave_out(NOT_SET)
    else:
        add_variables(app, root, variables)
    _add_other_keys(app, name, [key for key in service if key not in READ_OF_WEB], source)


def _add_worker(
    app: FoundApp, root: Path, name: str, service: Service, web: Service, is_awaited: bool, source: str
) -> None:
    if "profiles" in service:
        entry = app.account.declare("process", name, source)
        entry.leave_out("compose starts it only on request: it has profiles")
        if "profiles" in web:
            entry.ask(not_started(process_key(app, name, ""), as_command(service.get("command"))))
        return
    entrypoint = as_command(service.get("entrypoint"))
    own_entrypoint = "" if entrypoint == app.image.get("entrypoint") else entrypoint
    command = f"{own_entrypoint} {as_command(service.get('command'))}".strip()
    runs_once = is_awaited or service.get("restart") in ("no", "false")
    declared = Declared(
        copies=as_text(as_table(service.get("deploy")).get("replicas", service.get("scale"))),
        stop_signal=as_text(service.get("stop_signal")),
        stop_time=as_text(service.get("stop_grace_period")),
    )
    if add_process(app, name, command, source, "once" if runs_once else "always", declared).state == "left out":
        return
    if service.get("ports"):
        app.remarks.append(f"{name} has a port, and processes get no requests: to serve visitors, make it an app")
    for variable, value in service.get("environment", {}).items():
        if web.get("environment", {}).get(variable) != value:
            app.account.declare("variable", variable, source).ask(
                questions.copied(variable) if variable in app.env else questions.no_value(variable)
            )
    add_volumes(app, (mount for mount in _mounts(service) if mount not in _mounts(web)), source)
    own_keys = [
        key for key in service if service[key] != web.get(key) and (key == "env_file" or key not in READ_OF_WORKER)
    ]
    _add_other_keys(app, name, own_keys, source)


def _add_other_keys(app: FoundApp, name: str, keys: list[str], source: str) -> None:
    app.remarks += [f"{name}.{key} is not supported: {NO_PLACE[key]}" for key in keys if key in NO_PLACE]
    app.account.declare_keys(keys, source, NO_EFFECT | NO_PLACE, f"{name}.")


def _variables(app: FoundApp, root: Path, service: Service, source: str) -> list[Variable]:
    """Return a service's variables. `environment` counts before a file, and a later file before an earlier one."""
    variables = dict[str, Variable]()
    for file in service.get("env_file", ()):
        entry = app.account.declare("file", file, source)
        if (root / file).is_file():
            entry.use("apps.web")
        elif has_example(root, file):
            entry.leave_out("it is not here, and its example is read")
        else:
            entry.ask(questions.FILE_OF_VARIABLES)
        text = read_text(root / file)
        for number in malformed_lines(text):
            app.remarks.append(f"{file}:{number} is skipped: expected NAME=value, with closed quotes")
        values = assignments(text)
        variables |= {name: Variable(name, file, value) for name, value in values.items()}
    variables |= {name: Variable(name, source, value) for name, value in service.get("environment", {}).items()}
    return list(variables.values())


def _has_image_of(service: Service, web: Service) -> bool:
    if "build" in service and "build" in web:
        defaults = {"context": ".", "dockerfile": "Dockerfile", "target": None}
        return all(service["build"].get(key, value) == web["build"].get(key, value) for key, value in defaults.items())
    return "image" in service and service["image"] == web.get("image")


def _with_source(root: Path, service: Service) -> Service:
    """Mark each mounted package of Python as the source, whatever its name."""
    volumes = dict(service.get("volumes", {}))
    for key, mount in volumes.items():
        origin, _, rest = mount.partition(":")
        if origin.startswith(".") and (root / origin / "__init__.py").is_file():
            volumes[key] = f".:{rest}"
    return service | {"volumes": volumes} if volumes else service


def _mounts(service: Service) -> list[str]:
    """Return a service's mounts. The folder that the image is built from is the source, whatever its name."""
    context = re.escape(service.get("build", {}).get("context", "."))
    return [re.sub(rf"^\./{context}/?:", ".:", mount) for mount in service.get("volumes", {}).values()]
