"""Reads what the site must know of an image that runs as it is: its port, its health page and its folders."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import PurePosixPath
from posixpath import relpath

from colonnade.init import questions
from colonnade.init.declarations import (
    Declaration,
    Doubt,
    Key,
    Unused,
    Variable,
    Volume,
    commands_in,
    value_of,
    web_command,
)
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.dockerfile_syntax import Stage, arguments, last_argument, stage_values, start_words, words
from colonnade.init.formats.interpolation import Unresolved, interpolate
from colonnade.init.formats.start_commands import review_start
from colonnade.init.project.scripts import script_of

PAGE = re.compile(r"(?:https?://[^/\s'\"]+|\blocalhost:\d+)(/[A-Za-z0-9/_.-]+)")
CHECKED_PORT = re.compile(r"(?:\blocalhost|\b127\.0\.0\.1|\b0\.0\.0\.0|\[::1?\])[: /](\d{1,5})\b")
INIT = re.compile(r"(?:\S*(?:tini|dumb-init)\S*(?: -\S*)*|.*\bexec)?")
"""Entry points that run their arguments."""
RUNS_ARGUMENTS = re.compile(r'(?<! in )(?<! in ")\$\{?[@*]|\b(exec|eval) .*\$\{?1')
"""Matches a script that runs its arguments, and not a script that only compares them with names of commands."""
APACHE = ["/var/run/apache2", "/run/lock/apache2", "/var/log/apache2"]


def read_image(deployment: Deployment) -> Iterator[Declaration]:
    """Yields the keys that name the deployment's image."""
    first = deployment.files[0]
    if file := deployment.dockerfile:
        yield Key("file", file, file, "dockerfile", relpath(file, deployment.context))
    else:
        yield Key("setting", "image", first, "image", deployment.image)
        if isinstance(deployment.image, Unresolved):
            yield Doubt("setting", "image", first, questions.IMAGE_NAME)
        elif (deployment.root / "Dockerfile").is_file():
            yield Doubt("setting", "image", first, questions.OTHER_IMAGE)
    if deployment.target:
        yield Key("build step", f"stage {deployment.target}", first, "target", deployment.target)


def read_dockerfile(deployment: Deployment, declared: Sequence[Declaration]) -> Iterator[Declaration]:
    """Yields what the stage that runs declares. All other instructions take effect in the image."""
    stage, source = deployment.stage(), deployment.dockerfile or ""
    values = stage_values(stage)
    for name, value in stage_values(stage, ("ENV",)).items():
        yield Variable(name, source, value, is_in_image=True)
    yield from read_ports(interpolate(" ".join(reversed(arguments(stage, "EXPOSE"))), values).split(), source)
    for folder in words(interpolate(" ".join(arguments(stage, "VOLUME")), values)).split():
        yield Volume(folder, source)
    yield from read_health_check(last_argument(stage, "HEALTHCHECK"), source)
    if re.search(r"(^|/)php:.*apache", base := last_argument(stage, "FROM")):
        yield Key("setting", f"FROM {base}", source, "writable", APACHE)
    yield from _review_starts(deployment, stage, declared)


def _review_starts(deployment: Deployment, stage: Stage, declared: Sequence[Declaration]) -> Iterator[Declaration]:
    """Yields what follows from the CMD and the ENTRYPOINT, unless the deployment replaces them."""
    source, folders = deployment.dockerfile or "", [deployment.root / deployment.context, deployment.root]
    replaced = value_of(declared, "entrypoint")
    if not (web_command(declared) or value_of(declared, "command")):
        command = start_words(stage, "CMD")
        yield from review_start("CMD", source, f"{command}\n{script_of(_origin(stage, command), folders)}")
    entry_point = start_words(stage, "ENTRYPOINT") if replaced is None else str(replaced)
    script = f"{entry_point}\n{script_of(_origin(stage, entry_point), folders)}"
    yield from review_start("ENTRYPOINT", source, script, replacing_key="entrypoint")
    # Every command of the spec starts through it.
    takes_commands = RUNS_ARGUMENTS.search(script) or INIT.fullmatch(entry_point)
    if not takes_commands and replaced is None and (commands_in(declared) or value_of(declared, "migrate")):
        yield Doubt("setting", "ENTRYPOINT", source, questions.ENTRY_POINT)


def _origin(stage: Stage, command: str) -> str:
    """Returns the project's path of a script, which may get another name in the image."""
    copies = (argument.split()[-2:] for argument in arguments(stage, "COPY"))
    return {PurePosixPath(paths[-1]).name: paths[0] for paths in copies}.get(PurePosixPath(command).name, command)


def read_ports(ports: Iterable[str], source: str) -> Iterator[Declaration]:
    """Yields a declaration for each port. The first port counts, and is taken for HTTP."""
    for stated in ports:
        port = container_port(stated)
        if port is None:
            yield Unused("port", stated, source, "a variable holds it")
        else:
            yield Key("port", stated, source, "port", port)


def container_port(stated: str) -> int | None:
    """Returns the port inside the container; None if a variable without a default holds it."""
    match = re.search(r"(?:^|:)(\d{1,5})(?:-\d+)?(?:/\w+)?$", stated)
    return int(match[1]) if match else None


def read_health_check(check: str, source: str) -> Iterator[Declaration]:
    """Yields the page and the port of `check`, which is a command that requests a page, or the page's path."""
    if port := CHECKED_PORT.search(check):
        yield Key("port", port[1], source, "port", int(port[1]), is_default=True)
    if page := PAGE.search(check) or re.fullmatch(r"(/[\w/.-]*)", check):
        yield Key("setting", "health check", source, "health", page[1])
    elif check:
        yield Unused("setting", "health check", source, "it requests no page")
