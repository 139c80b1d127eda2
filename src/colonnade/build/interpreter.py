"""The Python that an app has chosen, as a layer of its releases."""

from __future__ import annotations

import hashlib
import json
import os
import re
import tempfile
import time
from collections.abc import Iterator
from dataclasses import asdict, dataclass
from pathlib import Path

from colonnade.build import conda_forge
from colonnade.build.archive import Member, unpack
from colonnade.build.cache import new_folder
from colonnade.build.conda_forge import Package
from colonnade.build.layer import Layer, layer, layer_from_entries
from colonnade.build.uv import UnreachableError
from colonnade.components.app.api import root
from colonnade.model.app import App
from colonnade.model.progress import Log
from colonnade.onhost.steps.layers import PYTHON
from colonnade.spec import atomic_files

FRESH = 86400
"""Seconds for which a deploy does not ask for a newer build."""
BRIEF = 60
"""Seconds for that question, if a build is known already."""
RECIPE = 1
"""Raised when this module makes another layer from the same packages."""
VERSIONS = "versions.json"
"""In the layer: the processor, and the version of each package that the layer was made from."""
UNUSED = frozenset({"tk", "tzdata", "ca-certificates", "libgomp", "_openmp_mutex", "python_abi"})
"""Time zones and CA certificates are Debian's, which `patch` updates. Wheels bring their own OpenMP."""
SHIPPED = re.compile(r"bin/python3\.\d\d+|lib/[^/]+\.so\.[\d.]+|lib/python3\.\d\d+/.+")
LEFT_OUT = re.compile(
    r"lib/python[\d.]+/(test/|idlelib/|tkinter/|turtledemo/|config-|lib-dynload/_(tkinter|test))|.*(\.pyc|\.orig)$"
)
PREFIXES = {"openssl": "/usr/lib"}
"""What a package gets as the folder that it was installed to, if not /usr. So OpenSSL finds Debian's CA certificates
in /usr/lib/ssl, and Python finds Debian's time zones in /usr/share/zoneinfo."""


@dataclass(frozen=True, slots=True)
class Build:
    """The packages of one Python for one processor."""

    machine: str
    packages: tuple[Package, ...]

    @property
    def versions(self) -> dict[str, str]:
        return {package.name: package.version for package in self.packages}

    @property
    def version(self) -> str:
        """Returns the version of Python, such as `3.12.15`."""
        return self.versions["python"]


def choose(app: App, machine: str, cache: Path, log: Log) -> Build:
    """Returns the newest build of the app's Python. Without an answer from conda-forge, the last known build serves."""
    path = _choice_path(str(app.python), machine, cache)
    if path.is_file() and time.time() - path.stat().st_mtime < FRESH:
        return _read_choice(path, machine)
    try:
        return look_up(app, str(app.python), machine, cache)
    except UnreachableError:
        if not path.is_file():
            raise
    build = _read_choice(path, machine)
    log(f"warning: {app.spec_name}: conda-forge does not answer, so Python {build.version} may not be the newest")
    return build


def look_up(app: App, version: str, machine: str, cache: Path) -> Build:
    """Asks conda-forge for the newest build of a version such as `3.12`, which the next deploy then takes."""
    path = _choice_path(version, machine, cache)
    packages = conda_forge.newest_packages(version, machine, _where(app), BRIEF if path.exists() else conda_forge.LIMIT)
    used = [package for package in packages if package.name not in UNUSED and not package.name.startswith("ld_impl")]
    cache.mkdir(parents=True, exist_ok=True)
    atomic_files.replace(path, json.dumps([*map(asdict, used)]).encode())
    return Build(machine, tuple(used))


def _choice_path(version: str, machine: str, cache: Path) -> Path:
    return cache / f"python-{version}-{machine}.json"


def _read_choice(path: Path, machine: str) -> Build:
    return Build(machine, tuple(Package(**package) for package in json.loads(path.read_text())))


def _where(app: App) -> str:
    return f"apps.{app.spec_name}.python"


def interpreter_layer(app: App, build: Build, cache: Path, log: Log) -> Layer:
    """Returns the layer of a build. The cache keeps its files and their hashes, so that a deploy reads none of them."""
    key = hashlib.sha256(json.dumps((RECIPE, [package.sha256 for package in build.packages])).encode()).hexdigest()
    path = cache / f"python-{key[:16]}"
    if not path.is_dir():
        log(f"downloading Python {build.version} for {build.machine} from conda-forge")
        with tempfile.TemporaryDirectory(prefix="colonnade-") as scratch, new_folder(path) as folder:
            conda_forge.download(build.packages, Path(scratch), _where(app))
            made = layer(PYTHON, _members(build, Path(scratch)))
            unpack({part.key: Member(part.key, part.member.content) for part in made.parts}.values(), folder)
            (folder / "layer.json").write_text(json.dumps((made.name, made.entries)))
    os.utime(path)
    name, entries = json.loads((path / "layer.json").read_text())
    return layer_from_entries(PYTHON, name, entries, path, machine=build.machine)


def _members(build: Build, folder: Path) -> list[Member]:
    """Returns what a server needs of the unpacked packages: no headers, static libraries, tests or other programs."""
    members = [member for package in build.packages for member in _of_package(folder / package.name)]
    program = next(member for member in members if member.name.startswith("bin/")).read()

    def is_needed(member: Member) -> bool:
        # Most builds have the interpreter twice: in the program, and as a library for programs that embed Python.
        library = member.name.removeprefix("lib/")
        return not library.startswith("libpython") or library.encode() in program

    described = json.dumps({"machine": build.machine, "versions": build.versions})
    return [*filter(is_needed, members), Member(VERSIONS, described.encode())]


def _of_package(folder: Path) -> Iterator[Member]:
    """Yields a package's files. A link becomes a file, which takes no room: servers store each content once."""
    listed = {entry["_path"]: entry for entry in json.loads((folder / "info/paths.json").read_text())["paths"]}
    prefix = PREFIXES.get(folder.name, "/usr").encode()
    for name in listed:
        file = (folder / name).resolve()
        if SHIPPED.fullmatch(name) and not LEFT_OUT.match(name) and file.is_file():
            entry, content = listed[file.relative_to(folder.resolve()).as_posix()], file.read_bytes()
            if placeholder := entry.get("prefix_placeholder"):
                content = relocated(content, placeholder.encode(), prefix, is_binary=entry["file_mode"] == "binary")
            yield Member(name, content, executable=name.startswith("bin/"))


def relocated(content: bytes, placeholder: bytes, prefix: bytes, *, is_binary: bool) -> bytes:
    """Replaces the folder in which a package was built. A string in a program keeps its length, by zeros at its end."""
    if not is_binary:
        return content.replace(placeholder, prefix)
    strings = re.compile(re.escape(placeholder) + rb"[^\0]*")
    return strings.sub(lambda match: match[0].replace(placeholder, prefix).ljust(len(match[0]), b"\0"), content)


def commands(app: App, interpreter: Layer) -> list[Member]:
    """Returns `python`, `python3` and `python3.12` for the layer of packages, whose `bin` is first in PATH."""
    # Not relative: to find its library, Python follows this link, but not the link to the folder that has it.
    target = f"{root(app)}/layers/{interpreter.name}/bin/python{app.python}"
    return [Member(f"bin/python{suffix}", b"", target=target) for suffix in ("", "3", app.python)]
