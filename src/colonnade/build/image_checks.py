"""What is wrong with an image, said before a server gets it."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path, PurePosixPath
from posixpath import join, normpath

from colonnade.build.image_start import PATH, ImageConfig, small_text
from colonnade.build.image_tree import ImageTree
from colonnade.build.private_files import VARIABLES, is_private_file, is_private_folder
from colonnade.build.programs import programs_of
from colonnade.build.uploads import kept_folders
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.container_image import ContainerImage
from colonnade.model.plurals import first_few
from colonnade.onhost.lib.sizes import format_size

PACKAGES = frozenset({"node_modules", "vendor", "site-packages", ".venv", "venv", "gems"})
"""Folders of packages, which have keys for their tests."""
SYSTEM = frozenset({"bin", "boot", "etc", "lib", "lib32", "lib64", "media", "mnt", "opt", "sbin", "usr", "var"})
"""Folders that hold more than what the Dockerfile copies."""
SUPERVISORS = {"my_init": "baseimage-docker's my_init", "systemd": "systemd", "runit-init": "runit"}
"""By the name of their program: they have to be root."""
S6 = ("etc/s6-overlay", "etc/s6")
SUPERVISOR_USER = re.compile(rb"(?m)^\s*user\s*=")
"""In the settings of supervisord, which can change the user of a program only as root."""
MIGRATES = re.compile(r"\bdb:(?:migrate|prepare)\b|\bmigrate\b|\b(?:alembic|db) upgrade\b|\bmigrations:migrate\b")
NEEDS_ROOT = re.compile(r"(?:^|[;&|]\s*|\bexec\s+)(?:chown|usermod|groupmod|su|sudo|runuser|setpriv)\s")
ASKS_FOR_USER = re.compile(r"\bid -u\b|\bwhoami\b|\$\{?EUID\b")
"""Such a script leaves out what needs root, as those of Docker's official images do."""
SHOWN = 5
LARGE = 1_000_000_000
"""Bytes. Engines count all layers, with files that a later one deletes: an image of 0.7 GB had 1.1."""


def size_warning(size: int) -> str | None:
    """Returns a warning for a large image. `size` is in bytes, as the container engine reports it."""
    if size <= LARGE:
        return None
    hint = "a slim base, and a last stage without compilers, make it smaller"
    return f"the image's layers have {format_size(size)}, which takes minutes to send ({hint})"


def check_program(app: App, config: ImageConfig, tree: ImageTree, where: str) -> None:
    """Raises UserError if the image starts nothing, or if what it starts needs root."""
    if not (config.entrypoint or config.command or app.command):
        hint = 'write CMD […] in the Dockerfile, or command = "…" in the spec'
        raise UserError(where, "the image has neither CMD nor ENTRYPOINT: nothing starts", hint)
    if supervisor := root_supervisor(app, config, tree):
        hint = 'start its program without it: entrypoint = "" and command = "…"'
        raise UserError(where, f"the image starts {supervisor}, which has to be root, and apps are not", hint)
    others = [name for name in ("migrate", "jobs", "processes") if getattr(app, name)]
    if others and config.entrypoint and not config.command and not app.command:
        program = " ".join(config.entrypoint)
        text = f"{others[0]} would become arguments of the ENTRYPOINT, which is the whole program: {program}"
        raise UserError(
            where, text, f"write CMD in place of ENTRYPOINT, or entrypoint = \"\" and command = '{program}'"
        )


def root_supervisor(app: App, config: ImageConfig, tree: ImageTree) -> str | None:
    """Returns the name of the supervisor that the image starts and that needs root, or None."""
    command = () if app.command else config.command
    names = [PurePosixPath(tree.resolve(word.strip("/"))).name for word in (*config.entrypoint, *command)]
    if "init" in names and any(tree.below(folder) for folder in S6):
        return "s6-overlay"
    settings = (small_text(member) for name, member in tree.members.items() if name.startswith("etc/supervis"))
    if "supervisord" in names and any(SUPERVISOR_USER.search(text) for text in settings):
        return "supervisord with user= in its settings"
    return next((SUPERVISORS[name] for name in names if name in SUPERVISORS), None)


def start_lines(app: App, config: ImageConfig, tree: ImageTree) -> list[str]:
    """Returns the lines that run at a worker's start: the command and the scripts that it names, without comments."""
    words = (*config.entrypoint, *(() if app.command else config.command))
    folders = (config.folder, *dict(config.env).get("PATH", PATH).split(":"))
    paths = (config.absolute(str(PurePosixPath(folder, word))) for word in words for folder in folders)
    files = (small_text(member) for path in paths if (member := tree.members.get(tree.resolve(path))))
    texts = [*words, *(file.decode(errors="replace") for file in files if b"\0" not in file)]
    lines = (line.strip() for text in texts for line in text.splitlines())
    return [line for line in lines if not line.startswith("#")]


def start_warnings(lines: list[str]) -> Iterator[str]:
    if line := next(filter(MIGRATES.search, lines), None):
        yield (
            f"each start of a worker migrates the database, with {line!r}: name that command in migrate, which runs it "
            'once for each release, and start without it, by entrypoint = "" or another command'
        )
    if (line := next(filter(NEEDS_ROOT.search, lines), None)) and not any(map(ASKS_FOR_USER.search, lines)):
        yield (
            f"the image starts with {line!r}, which needs root, and apps are not: start without it, by "
            'entrypoint = "" or another command, and name the folders that the program changes in writable'
        )


def refuse_env_files(app: App, image: ContainerImage, config: ImageConfig, tree: ImageTree) -> None:
    """Raises UserError if the image has a file of variables that the spec does not name: it may have secrets."""
    files = [name for name in private_files(config, tree) if _is_env_file(name)]
    if unnamed := [name for name in files if name not in image.env_files]:
        lines = " and ".join(f'"{ignored_as(app.path, name)}"' for name in unnamed[:SHOWN])
        key = f"env_files = {json.dumps(files)} in [apps.{app.spec_name}]"
        hint = f"add {lines} to .dockerignore; or, if it has no secret, write {key}"
        raise UserError(image.key(app.spec_name), f"the image has {first_few(unnamed, SHOWN)}", hint)


def _is_env_file(name: str) -> bool:
    path = PurePosixPath(name)
    return bool(VARIABLES.match(path.name)) or path.name == ".envs"


def warnings(app: App, config: ImageConfig, tree: ImageTree) -> Iterator[str]:
    if private := [name for name in private_files(config, tree) if not _is_env_file(name)]:
        named = first_few(private, SHOWN)
        lines = " and ".join(f'"{ignored_as(app.path, name)}"' for name in private[:SHOWN])
        yield f"the image has files that look private: {named} (to leave them out, add {lines} to .dockerignore)"
    yield from start_warnings(start_lines(app, config, tree))
    # An ENTRYPOINT may change PATH, or take the word for a name of its own.
    for where, program in programs_of(app):
        folders = (".",) if "/" in program else dict(config.env).get("PATH", PATH).split(":")
        paths = (tree.resolve(config.absolute(normpath(join(folder, program)))) for folder in folders)
        if not any(path in tree.members for path in paths):
            yield f"{where} starts {program}, and the image has no such program"
    writable = app.image.writable if app.image else ()
    for volume in config.volumes:
        if volume not in writable and volume not in kept_folders(app):
            yield f"{volume} is a VOLUME of the image, and read-only here: name it in writable, or in uploads to keep"


def ignored_as(context: Path, name: str) -> str:
    """Returns the pattern for .dockerignore, which counts from the folder that is built and not from WORKDIR."""
    return name if (context / name).exists() else f"**/{PurePosixPath(name).name}"


def private_files(config: ImageConfig, tree: ImageTree) -> list[str]:
    """Returns the secret files that `COPY . .` took into the image.

    The paths are relative to WORKDIR, which is the folder of the Dockerfile in most images.
    """
    folder = config.folder.strip("/")
    if folder in SYSTEM:
        return []
    names = tree.below(folder) if folder else [name for name in tree.members if name.partition("/")[0] not in SYSTEM]
    private = list[str]()
    for name in sorted(names):
        path, member = PurePosixPath(name.removeprefix(folder).strip("/")), tree.members[name]
        if PACKAGES & set(path.parts) or any(path.is_relative_to(private_path) for private_path in private):
            continue
        is_private = is_private_folder(path.name) if member.folder else _is_private(path, member.content)
        if is_private:
            private.append(str(path))
    return private


def _is_private(path: PurePosixPath, content: Path | bytes) -> bool:
    return isinstance(content, Path) and is_private_file(str(path), content)
