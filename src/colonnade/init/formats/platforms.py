"""Fly's fly.toml and Kamal's deploy.yml."""

from __future__ import annotations

import re
from collections.abc import Iterator
from posixpath import normpath

from colonnade.init import questions
from colonnade.init.declarations import BuildArgument, Command, Declaration, Doubt, Key, Note, Service, Variable, Volume
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.dockerfile import read_health_check, read_ports
from colonnade.init.formats.fields import Field
from colonnade.init.formats.interpolation import Unresolved
from colonnade.init.project.documents import as_text, read_document

SERVED = re.compile(r".*/(?:public|priv/static|wwwroot|client|dist)(/.+)")
"""Frameworks serve these folders at `/`, so the rest of the path is the URL."""


def read_fly(deployment: Deployment, source: str) -> Iterator[Declaration]:
    """Yields the build, ports, checks, processes, volumes and variables of Fly's configuration."""
    document = Field(read_document(deployment.root / source))
    yield from _read_build(deployment, document["build"], source)
    checks = list(document["checks"].table().values())
    serving = []
    for service in (*document["http_service"].items(), *document["services"].items()):
        serving += service["processes"].texts()
        yield from read_ports(service["internal_port"].texts(), source)
        checks += (*service["checks"].items(), *service["http_checks"].items())
    for check in checks:
        yield from read_health_check(check["path"].text(), source)
    for name, command in document["processes"].table().items():
        if name in (serving or ("app", "web")):
            yield Command(name, source, command.command(), "web")
        else:
            signal, time = document["kill_signal"].text(), document["kill_timeout"].text()
            yield Command(name, source, command.command(), stop_signal=signal, stop_time=time)
    if release := document["deploy"]["release_command"].command():
        yield Command("release", source, release)
    yield from (Volume(mount["destination"].text(), source) for mount in document["mounts"].items())
    yield from _variables(document["env"], source)
    yield Note("Fly keeps secrets outside of the project: add those of `fly secrets list` to secrets")
    yield from document.unused(source)


def read_kamal(deployment: Deployment, source: str) -> Iterator[Declaration]:
    """Yields the build, accessories, roles, port, check, volumes and variables of Kamal's configuration."""
    document = Field(read_document(deployment.root / source))
    yield from _read_build(deployment, document["builder"], source)
    for name, accessory in document["accessories"].table().items():
        yield Service(name, source, accessory["image"].text(), f"{document['service'].value}-{name}")
    primary = document["primary_role"].text() or "web"
    for name, role in document["servers"].table().items():
        command = role["cmd"].command()
        if command or name != primary:
            yield Command(name, source, command, "web" if name == primary else "always")
    yield from read_ports(document["proxy"]["app_port"].texts(), source)
    yield from read_health_check(document["proxy"]["healthcheck"]["path"].text(), source)
    yield from (Volume(mount, source) for mount in document["volumes"].texts())
    if deployment.has_image and (asset_path := document["asset_path"].text()):
        yield from _read_asset_path(asset_path, source)
    env = document["env"]
    yield from _variables(env["clear"] or env, source)
    yield from (Variable(name.partition(":")[0], source, is_confidential=True) for name in env["secret"].texts())
    yield from document.unused(source)


def hashed_files(name: str, source: str, folder: str, url: str, *, has_others: bool = False) -> Iterator[Key]:
    """Yields the keys with which nginx serves a folder of the image, and keeps it for the pages of earlier releases."""
    yield Key("setting", name, source, "static", folder)
    yield Key("setting", name, source, "static_url", url)
    if not has_others:
        yield Key("setting", name, source, "static_immutable", True)


def _read_asset_path(stated: str, source: str) -> Iterator[Declaration]:
    """Yields the keys for Kamal's folder with hashed files, or a question if its path does not show its URL."""
    # Options of the mount can follow, as in `/rails/public/assets:ro`.
    folder = stated.partition(":")[0].rstrip("/")
    if folder.endswith("/.next/static"):
        yield from hashed_files("asset_path", source, folder, "/_next/static/")
    elif match := SERVED.fullmatch(folder):
        yield from hashed_files("asset_path", source, folder, f"{match[1]}/")
    else:
        yield Doubt("setting", "asset_path", source, questions.hashed_files(folder))


def _variables(table: Field, source: str) -> Iterator[Variable]:
    """Yields the variables of a table. Values that Kamal computes in `<%= … %>` are unresolved."""
    for name, field in table.table().items():
        if not isinstance(field.value, dict | list):
            value = field.text()
            yield Variable(name, source, Unresolved(value) if "<%" in value else value)


def _read_build(deployment: Deployment, build: Field, source: str) -> Iterator[Declaration]:
    """Yields the arguments of a platform's build. Its Dockerfile and stage have chosen the deployment's files."""
    if normpath(as_text(build["dockerfile"].value)) == deployment.dockerfile:
        build["dockerfile"].text()
    for key in ("target", "build-target"):
        if build[key].value == deployment.target:
            build[key].text()
    yield from map(BuildArgument, _variables(build["args"], source))
