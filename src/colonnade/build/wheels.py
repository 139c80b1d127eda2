"""What requirements come to on the servers: wheels, source packages that are built here, what is left out.

Nothing is compiled, here or on the servers: what a compiler makes on one computer may not run on another.
"""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import takewhile
from pathlib import Path

from colonnade.build import uv
from colonnade.build.app_servers import REPLACED, normalised
from colonnade.build.locks import RENEWED_BY
from colonnade.build.requirements import Requirements
from colonnade.errors import UserError
from colonnade.model.progress import Log
from colonnade.model.python_versions import CHOICES, DEBIANS

GLIBC = "manylinux_2_40"
"""Debian 13 has glibc 2.41; wheels for any older one are taken too."""
SAME_AS_WHEEL = {"psycopg2": "psycopg2-binary", "psycopg-c": "psycopg[binary]"}
"""The same modules, published a second time as wheels."""
PIN = re.compile(r"^([A-Za-z0-9._-]+)==([^\s;]+)")
INDEX = re.compile(r"(--(?:extra-)?index-url|--find-links|--no-index|-[if])\b[ =]*(\S*)")
MAGIC_NUMBERS = (b"\x7fELF", b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe")
NEVER = "python_version < '0'"


@dataclass(frozen=True, slots=True)
class Target:
    """What the servers run."""

    python: str
    """Debian's with two numbers, or the app's own with three."""
    machine: str

    @property
    def options(self) -> tuple[str, ...]:
        platform = f"{self.machine}-{GLIBC}"
        return ("--python-version", self.python, "--python-platform", platform, "--only-binary", ":all:")


DEBIAN_13 = Target(DEBIANS, "x86_64")


@dataclass(frozen=True, slots=True)
class Choice:
    """How the requirements are installed."""

    added: tuple[str, ...] = ()
    """The app server, and wheels in place of source packages."""
    built: tuple[str, ...] = ()
    """Published as source only."""
    left_out: tuple[str, ...] = ()
    mistagged: tuple[str, ...] = ()
    """Pins of source packages whose wheel is pure Python, but tagged for this computer. Each is installed alone."""
    remarks: tuple[str, ...] = ()

    def without(self, name: str, remark: str, *added: str) -> Choice:
        """Returns a copy that leaves out the package `name`, and has the requirements `added` and the remark."""
        return replace(
            self,
            added=(*self.added, *added),
            left_out=(*self.left_out, name),
            remarks=(*self.remarks, *([remark] if remark else [])),
        )


@dataclass(frozen=True, slots=True)
class Resolver:
    """Asks uv, which keeps what it has learned about packages in its own cache."""

    requirements: Requirements
    target: Target
    options: tuple[str, ...]
    """For packages by path."""
    scratch: Path

    def choose(self, choice: Choice, log: Log) -> Choice:
        """Decides how each package is installed.

        Raises UserError with every package that needs a compiler, and its substitute.
        """
        refused = dict[str, uv.BuildError]()
        for name in sorted(self.requirements.names & {*REPLACED, *SAME_AS_WHEEL}):
            choice = self._take(choice, name)
        while True:
            try:
                versions = self._versions(choice)
                break
            except uv.NoWheelError as error:
                if error.package in choice.built:
                    raise
                choice = self._take(choice, error.name)
                if error.name in choice.built:
                    log(f"trying to build {error.name} from source")
            except uv.BuildError as error:
                # Some compile before they say what they require. The others are looked at too: one error names all.
                if error.name not in choice.built:
                    raise
                refused[error.name] = error
                choice = choice.without(error.name, "")
        built = (self._build_error(name, versions[name]) for name in choice.built if name in versions)
        for failure in filter(None, list(built)):
            if self._is_pure(pin := f"{failure.name}=={versions[failure.name]}"):
                choice = self._apart(choice, pin, versions)
            else:
                refused[failure.name] = failure
        if refused:
            raise self._needs_compiler(tuple(refused.values()))
        return choice

    def install(self, choice: Choice, folder: Path) -> None:
        files = [word for file in self._files(choice) for word in ("-r", str(file))]
        self._run("install", "--target", str(folder), *self._options(choice), *files)
        for pin in choice.mistagged:
            self._install_alone(pin, folder)

    def _apart(self, choice: Choice, pin: str, versions: dict[str, str]) -> Choice:
        """Takes a package out of the installation, but not the packages that only this package requires."""
        named = {*self.requirements.names, *map(normalised, choice.added)}
        indirect = [f"{name}=={version}" for name, version in versions.items() if name not in named]
        return replace(choice.without(normalised(pin), "", *indirect), mistagged=(*choice.mistagged, pin))

    def _is_pure(self, pin: str) -> bool:
        """Returns whether a package builds for this computer, and then has no compiled file."""
        folder = self.scratch / f"{normalised(pin)}-here"
        try:
            self._install_alone(pin, folder)
        except uv.BuildError:
            return False
        return not any(is_compiled(path) for path in folder.rglob("*") if path.is_file())

    def _install_alone(self, pin: str, folder: Path) -> None:
        """Builds a package for this computer's Python, with the hashes that the requirements have for it."""
        lines = (line for line in self.requirements.lines if (match := PIN.match(line)) and _same_pin(match, pin))
        hashes = " ".join(word for line in lines for word in line.split() if word.startswith("--hash="))
        file, name = self._ask(f"{pin} {hashes}"), normalised(pin)
        self._pip("install", "--no-deps", "--no-binary", name, "--target", str(folder), "-r", str(file))

    def _take(self, choice: Choice, name: str) -> Choice:
        """Decides what happens with a package that has no wheel."""
        if name in REPLACED:
            return choice.without(name, f"{name} is left out: colonnade runs the app with its own server")
        if other := SAME_AS_WHEEL.get(name):
            pinned = next((line for line in self.requirements.lines if normalised(line) == name), "")
            version = re.search(r"==([0-9.]+)", pinned)
            wheel = f"{other}>={version[1]}" if version else other
            return choice.without(name, f"{name} needs a compiler: {other} is installed in its place", wheel)
        return replace(choice, built=(*choice.built, name))

    def _versions(self, choice: Choice) -> dict[str, str]:
        """Resolves the requirements with uv, and returns each package's version."""
        words = ("--quiet", "--no-header", "--no-annotate", *self._options(choice))
        printed = self._run("compile", *words, *map(str, self._files(choice)))
        return {normalised(match[1]): match[2] for match in map(PIN.match, printed.splitlines()) if match}

    def _run(self, verb: str, *words: str) -> str:
        """Runs `uv pip` for the servers' Python and processor."""
        return self._pip(verb, *self.target.options, *self.options, *words)

    def _pip(self, verb: str, *words: str) -> str:
        origin = self.requirements.origin if self.requirements.file else ""
        # uv would take the first index that has a package at all. A lock has the hash of what is meant.
        strategy = {"UV_INDEX_STRATEGY": "unsafe-best-match"} if origin in RENEWED_BY else {}
        return uv.run(self.requirements.folder, "pip", verb, *words, origin=origin, **strategy)

    def _files(self, choice: Choice) -> list[Path]:
        """Writes the added requirements to a scratch file, and returns all requirements files."""
        added = self.scratch / "added.txt"
        added.write_text("".join(f"{line}\n" for line in choice.added))
        return [*([self.requirements.file.resolve()] if self.requirements.file else []), added]

    def _options(self, choice: Choice) -> list[str]:
        """Writes an override file for the packages that are left out, and returns uv's options for the choice."""
        overrides = self.scratch / "left-out.txt"
        overrides.write_text("".join(f"{name} ; {NEVER}\n" for name in choice.left_out))
        words = [word for name in choice.built for word in ("--no-binary", name)]
        return [*words, "--override", str(overrides)]

    def _needs_compiler(self, refused: tuple[uv.BuildError, ...]) -> UserError:
        """Returns the error for packages that have no wheel and cannot be built here, with the ways out."""
        named = _listed([error.package for error in refused])
        several = len(refused) > 1
        why = ("need" if several else "needs") + " a compiler"
        why = why if all(error.compiles for error in refused) else "cannot be built"
        ways = _ways_out({error.package: self._next_with_wheel(error) for error in refused})
        if python := self._python_with_wheels([error.package for error in refused]):
            ways = f'set python = "{python}" in the app\'s table, which has wheels; or {ways}'
        return UserError(
            f"{self.requirements.folder}/{self.requirements.origin}",
            f"{named} {why}, and {'have' if several else 'has'} no wheel for Python {self.target.python} on "
            f"{self.target.machine}",
            ways,
            detail="\n".join(error.detail for error in refused if not error.compiles),
        )

    def _build_error(self, name: str, version: str) -> uv.BuildError | None:
        """Tries to build a package, and returns why that fails. Returns None for pure Python, whose wheel uv keeps."""
        file, folder = self._ask(f"{name}=={version}"), str(self.scratch / name)
        try:
            self._run("install", "--no-deps", "--no-binary", name, "--target", folder, "-r", str(file))
        except uv.BuildError as error:
            return error
        return None

    def _python_with_wheels(self, pins: list[str]) -> str | None:
        """Returns the newest earlier Python for which each of these packages has a wheel."""
        earlier = takewhile(lambda choice: not self.target.python.startswith(choice), CHOICES)
        file = self._ask("\n".join(pins))
        for python in reversed([*earlier]):
            with suppress(UserError):
                other = replace(self, target=replace(self.target, python=python))
                other._run("compile", "--quiet", "--no-deps", str(file))
                return python
        return None

    def _next_with_wheel(self, error: uv.BuildError) -> str | None:
        """Returns the nearest later version with a wheel."""
        later = self._ask(error.package.replace("==", ">="))
        try:
            printed = self._run("compile", "--quiet", "--no-header", "--no-deps", "--resolution", "lowest", str(later))
        except UserError:
            return None
        return next((line for line in printed.splitlines() if PIN.match(line)), None)

    def _ask(self, requirement: str) -> Path:
        """Writes a file with this requirement alone, and the indexes that the app's own file names."""
        file = self.scratch / "asked.txt"
        indexes = (INDEX.match(line) for line in self.requirements.lines)
        options = [f"{match[1]} {self._place(match[2])}" for match in indexes if match]
        file.write_text("\n".join((*options, requirement)))
        return file

    def _place(self, index: str) -> str:
        """Returns an index as uv must get it: a folder of wheels counts from the project's folder."""
        return index if "://" in index or not index else str(self.requirements.folder / index)


def is_compiled(path: Path) -> bool:
    """Returns whether a file is a program or a library of Linux or macOS."""
    with path.open("rb") as file:
        return file.read(4) in MAGIC_NUMBERS


def _same_pin(match: re.Match[str], pin: str) -> bool:
    return f"{normalised(match[1])}=={match[2]}" == pin


def _ways_out(wheels: dict[str, str | None]) -> str:
    """Returns the hint for packages that need a compiler. `wheels` has the nearest later version with a wheel."""
    later = {package: pin for package, pin in wheels.items() if pin}
    safe = [pin for package, pin in later.items() if _series(pin) == _series(package)]
    major = [pin for pin in later.values() if pin not in safe]
    others = [package for package, pin in wheels.items() if pin not in safe]
    hints = []
    if safe:
        hints.append(f"{_listed(safe)}, which {'have wheels' if len(safe) > 1 else 'has a wheel'}")
    if others:
        hints.append(f"build a wheel of {_listed(others)} on a Debian 13 machine and require the file: ./wheels/….whl")
    if major:
        hints.append("or run the app from a Dockerfile")
        hints.append(f"wheels begin only with {_listed(major)}, and a new major version can break the app")
    return "; ".join(hints)


def _series(pin: str) -> str:
    """Returns the part of a version within which releases are compatible: 1 of 1.4.54, and 0.9 of 0.9.2."""
    match = re.search(r"==((?:0\.)?\d+)", pin)
    return match[1] if match else ""


def _listed(names: list[str]) -> str:
    return f"{', '.join(names[:-1])} and {names[-1]}" if len(names) > 1 else "".join(names)
