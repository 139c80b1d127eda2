"""Running uv, and its complaints in the words of this project."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

from colonnade.build.app_servers import normalised
from colonnade.build.failed_output import shown
from colonnade.errors import UserError
from colonnade.spec.user_text import read_text

LIMIT = 900
"""Seconds: a hundred wheels over a slow line; past that something hangs."""
NO_WHEEL = re.compile(
    r"Wheels are required for `([^`]+)`|attempted to build `([^`]+)`|(\S+) has no wheels with a matching"
)

NOT_BUILT = re.compile(r"Failed to (?:download and )?build `([^`]+)`")
COMPILER = re.compile(r"/no-compiler|is not compatible with the target|(pg|mysql)_config|pkg-config|[Cc]argo|cmake")
NO_COMPILER = "/no-compiler"
"""A package that looks for a compiler fails at once, on every computer alike."""
ENVIRONMENT = {
    "UV_PYTHON_DOWNLOADS": "never",
    # An editable package would be a path of this computer.
    "UV_NO_EDITABLE": "1",
    **dict.fromkeys(("CC", "CXX", "CARGO", "RUSTC"), NO_COMPILER),
}

WRONG_HASH = re.compile(r"Hash mismatch for\s+`([^`]+)`")
MISSING = re.compile(r"Distribution not found at: (?:file://)?(\S+)")
MALFORMED = re.compile(r"Couldn't parse requirement in `([^`]+)` at position (\d+)\n\s*cause: ([^\n]+)")
UNKNOWN = re.compile(r"(\S+) was not found in the (?:package registry|provided package locations)")


class UnreachableError(UserError):
    """The package index does not answer."""


class PackageError(UserError):
    """What is wrong with one package."""

    package = ""
    """With its version where uv names it: `pillow==9.5.0`."""

    @property
    def name(self) -> str:
        return normalised(self.package)


class NoWheelError(PackageError):
    """There is no wheel for the servers."""


class BuildError(PackageError):
    """A source package could not be built."""

    compiles = False
    """Whether that is for want of a compiler, or of a wheel for the servers after one had its turn."""


def run(folder: Path, *arguments: str, python: str | None = sys.executable, origin: str = "", **variables: str) -> str:
    """Runs uv in the app's folder, where it finds the app's own settings and relative paths.

    Returns its standard output.

    `origin` is the file there that names the requirements, for messages.
    """
    chosen = ("--python", python) if python else ()
    try:
        done = subprocess.run(
            (_binary(), *arguments, *chosen, "--no-progress", "--color", "never"),
            cwd=folder,
            env={**os.environ, **ENVIRONMENT, **variables},
            capture_output=True,
            text=True,
            timeout=LIMIT,
            check=False,
        )
    except subprocess.TimeoutExpired as error:
        raise UserError("uv", f"did not finish within {LIMIT} s", "check the network, then run it again") from error
    if done.returncode:
        raise complaint(str(folder), done.stderr, origin)
    return done.stdout


def complaint(folder: str, stderr: str, origin: str = "") -> UserError:
    """Turns uv's error into an error for the user, with uv's own words as the detail."""
    where = f"{folder}/{origin}" if origin else folder
    lines = [line for line in stderr.strip().splitlines() if not line.startswith("Using CPython")]
    detail = "\n".join(lines[-12:])
    if match := NO_WHEEL.search(stderr):
        return _no_wheel(where, next(filter(None, match.groups())), detail)
    if match := WRONG_HASH.search(stderr):
        problem = f"the file of {match[1]} for the servers has none of the hashes that are pinned"
        hint = "lock again for the servers' Python and for Linux, or set python to the version that the lock is for"
        return UserError(where, problem, hint)
    if match := NOT_BUILT.search(stderr):
        error = BuildError(where, f"{match[1]} cannot be built", "see its output", detail=shown(lines))
        error.compiles = bool(COMPILER.search(stderr))
        return _of_package(error, match[1])
    if "network was disabled" in stderr or re.search(r"Failed to (fetch|download)|error sending request", stderr):
        return UnreachableError(
            where, "cannot download the requirements", "check the network and uv's index", detail=detail
        )
    if match := MISSING.search(stderr):
        return UserError(where, f"there is no {match[1]}", f"the path is relative to {folder}", detail=detail)
    if match := MALFORMED.search(stderr):
        return UserError(match[1], f"not a requirement, line {_line(folder, match)}", match[3], detail=detail)
    if match := UNKNOWN.search(stderr):
        hint = "correct the name, or name the index or folder of wheels that has it"
        return UserError(where, f"there is no package {match[1]}", hint, detail=detail)
    if "No solution found" in stderr:
        return _unsatisfiable(where, stderr, detail)
    return UserError(where, "uv cannot install the requirements", "see uv's output", detail=detail)


def _line(folder: str, match: re.Match[str]) -> int:
    """Returns the line of a position in uv's error. uv counts characters."""
    try:
        text = read_text(Path(folder) / match[1], "replace")
    except OSError:
        return 1
    return text[: int(match[2])].count("\n") + 1


def _no_wheel(where: str, package: str, detail: str) -> UserError:
    error = NoWheelError(
        where,
        f"{package} has no wheel for the servers, and nothing is compiled on them",
        f"choose a version that has one, or build it (pip wheel {package}) and require the file: ./wheels/….whl",
        detail=detail,
    )
    return _of_package(error, package)


def _of_package(error: PackageError, package: str) -> PackageError:
    error.package = package
    return error


def _unsatisfiable(where: str, stderr: str, detail: str) -> UserError:
    # uv writes a marker in braces between the name and the version.
    plain = re.sub(r"\{[^{}]*\}", "", stderr)
    required = dict.fromkeys(re.findall(r"(?<!conclude that )you require\s+([^\s,]+)", plain))
    culprits = " and ".join(required) or "the requirements"
    return UserError(where, f"cannot be satisfied: {culprits}", "relax or correct the version", detail=detail)


def _binary() -> str:
    """Finds uv: beside the interpreter of a virtual environment, or else where its module says."""
    beside = Path(sys.executable).with_name("uv")
    if beside.exists():
        return str(beside)
    from uv import find_uv_bin

    return find_uv_bin()
