"""Docker Compose: the web service is the app, others with its image are processes, and the site replaces the rest."""

from __future__ import annotations

import re
import shlex
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from colonnade.release.recognition.compose_file import Service, read_services
from colonnade.release.recognition.compose_variables import add_environment, pairs
from colonnade.release.recognition.dockerfile import choose_health, read_dockerfile
from colonnade.release.recognition.found_app import FoundApp

FILES = ("compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml")
REPLACED = (
    (re.compile(r"postgres|postgis|timescale|pgbouncer"), "the site's PostgreSQL"),
    (re.compile(r"redis|valkey|keydb|dragonfly"), "the site's Valkey"),
    (re.compile(r"nginx|traefik|caddy|haproxy|certbot|letsencrypt"), "the site's load balancers and web servers"),
)
"""By the name of their image."""
ONCE = re.compile(r"beat|sched|cron|clock")
MIGRATION = re.compile(r"migrat")
OTHER_DATABASES = re.compile(r"mysql|mariadb|percona|mongo")
NO_PLACE = {
    "privileged": "an app is never root",
    "cap_add": "an app has no capabilities",
    "devices": "an app has no devices",
    "networks": "an app reaches the site's services at the addresses in its variables",
    "secrets": "colonnade secrets set NAME makes a variable of one, not a file",
}
"""Keys of a service, and why."""


def recognise(root: Path) -> FoundApp | None:
    """None where there is no such file, or no service in it that could be the app."""
    path = next((root / name for name in FILES if (root / name).is_file()), None)
    if path is None:
        return None
    services = read_services(path)
    app_services = {
        name: service for name, service in services.items() if not replacement(service) and not _stores(service)
    }
    built = {service["image"] for service in app_services.values() if "build" in service and "image" in service}
    web = next(iter(sorted(app_services, key=lambda name: _rank(name, app_services[name], built))), None)
    if web is None:
        return None
    app = FoundApp(path.name, ".")
    _build(app, app_services[web], web)
    _start(app, app_services[web])
    add_environment(app, app_services[web], root)
    app.remarks += [
        f"{key} of {web} is not supported: {why}" for key, why in NO_PLACE.items() if app_services[web].get(key)
    ]
    for name, service in services.items():
        if name != web:
            _add(app, name, service, app_services[web])
    _volumes(app, app_services[web])
    _finish(app, app_services[web], root)
    return app


def replacement(service: Service) -> str | None:
    """What the site has in its place."""
    image = "" if "build" in service else str(service.get("image", ""))
    return next((instead for pattern, instead in REPLACED if pattern.search(image)), None)


def _stores(service: Service) -> bool:
    return "build" not in service and bool(OTHER_DATABASES.search(str(service.get("image", ""))))


def _rank(name: str, service: Service, built: Collection[str]) -> tuple[bool, bool, bool, bool]:
    """Built here, also by another service; with a port for others or one inside; called as such."""
    is_built = "build" in service or service.get("image") in built
    return not is_built, "ports" not in service, "expose" not in service, name not in ("web", "app")


def _build(app: FoundApp, service: Service, name: str) -> None:
    build = service.get("build")
    if build is None:
        app.image["image"] = str(service.get("image", name))
        return
    table = {"context": build} if isinstance(build, str) else build
    app.path = str(Path(table.get("context", ".")))
    app.image["dockerfile"] = table.get("dockerfile", "Dockerfile")
    if "target" in table:
        app.image["target"] = table["target"]
    app.build_args = dict(pairs(table.get("args")))


def _start(app: FoundApp, service: Service) -> None:
    for key in ("entrypoint", "command"):
        if key in service:
            app.image[key] = words(service[key])
    ports = [*service.get("ports", ()), *service.get("expose", ())]
    if ports and (port := container_port(ports[0])):
        app.image["port"] = port


def container_port(stated: int | str | Mapping[str, Any]) -> int | None:
    """None where a variable without a default says it: then the image's EXPOSE counts."""
    text = str(stated["target"] if isinstance(stated, Mapping) else stated)
    match = re.search(r"(?:^|:)(\d+)(?:-\d+)?(?:/\w+)?$", text)
    return int(match[1]) if match else None


def words(command: str | list[str]) -> str:
    """On one line, unless a script in quotes has several."""
    if not isinstance(command, str):
        return shlex.join(map(str, command))
    has_script = re.search(r"""(["'])[^"']*\n[^"']*\1""", command)
    return command.strip() if has_script else " ".join(command.split())


def _add(app: FoundApp, name: str, service: Service, web: Service) -> None:
    """A service beside the app's."""
    short = re.sub(r"[^a-z0-9_]", "_", name.lower())[:21]
    if instead := replacement(service):
        app.remarks.append(f"{name} is replaced by {instead}")
    elif _stores(service):
        app.remarks.append(
            f"{name} is left out: it runs {service['image']}, and the site has PostgreSQL. Move the data there, "
            "or run that database elsewhere and name its address in env"
        )
    elif not _has_image_of(service, web):
        what = "another image" if "build" in service else service.get("image", "nothing")
        app.remarks.append(
            f"{name} is left out: it runs {what}. An app of yours gets a table [apps.{short}] of its own"
        )
    elif "command" not in service:
        app.remarks.append(f"{name} is left out: it starts the same as the app")
    elif MIGRATION.search(name):
        app.keys["migrate"] = words(service["command"])
    elif ONCE.search(name):
        app.jobs[short] = words(service["command"])
    else:
        app.processes[short] = words(service["command"])


def _has_image_of(service: Service, web: Service) -> bool:
    if "build" in service:
        return bool(service["build"] == web.get("build"))
    return "image" in service and service["image"] == web.get("image")


def _volumes(app: FoundApp, service: Service) -> None:
    """Named volumes keep data; folders of this computer are for development."""
    volumes = [
        v if isinstance(v, str) else f"{v.get('source', '')}:{v.get('target', '')}" for v in service.get("volumes", ())
    ]
    kept = [volume.split(":")[1] for volume in volumes if re.match(r"\w[\w.-]*:/", volume)]
    if kept:
        app.uploads = kept[0]
    if len(kept) > 1:
        app.remarks.append(f"only one folder can be kept, {kept[0]}: see what {', '.join(kept[1:])} is for")


def _finish(app: FoundApp, service: Service, root: Path) -> None:
    """The Dockerfile tells what compose does not."""
    check = (service.get("healthcheck") or {}).get("test")
    if check:
        choose_health(app, words(check))
    file = root / app.path / str(app.image.get("dockerfile", ""))
    if file.is_file():
        read_dockerfile(app, file)
    elif not check:
        choose_health(app, "")
