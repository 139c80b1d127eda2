"""Which Python a release is built for, and whether the project accepts that Python."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from colonnade.build.interpreter import Build, choose
from colonnade.build.project import other_python, project_folders, read_toml
from colonnade.build.uv import UnreachableError
from colonnade.build.wheels import Target
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import Log
from colonnade.model.python_versions import CHOICES, DEBIANS


@dataclass(frozen=True, slots=True)
class Python:
    """The Python of an app on one kind of app server."""

    target: Target
    build: Build | None = None
    """None for Debian's Python."""


def pythons_for(app: App, targets: Sequence[Target], cache: Path, log: Log) -> list[Python]:
    """Returns Debian's Python for each kind of server, or the app's own Python for each processor.

    Raises UserError if the project's `requires-python` excludes the app's own Python. Many projects run on Debian's
    Python although they exclude it, so they get a warning.
    """
    if app.python is None:
        pythons = [Python(target) for target in targets]
    else:
        builds = (choose(app, machine, cache, log) for machine in dict.fromkeys(target.machine for target in targets))
        pythons = [Python(Target(build.version, build.machine), build) for build in builds]
    for version in dict.fromkeys(python.target.python for python in pythons):
        if refusal := python_refusal(app, version):
            if app.python:
                raise refusal
            log(f"warning: {app.spec_name}: {refusal.problem}: {refusal.hint}")
    return pythons


@contextmanager
def blaming_python(app: App, python: Python) -> Iterator[None]:
    """Reports a failed installation of packages as the wrong Python, if the project excludes that Python."""
    try:
        yield
    except UserError as error:
        refusal = python_refusal(app, python.target.python)
        if refusal is None or isinstance(error, UnreachableError):
            raise
        raise UserError(refusal.where, refusal.problem, refusal.hint, detail=str(error)) from error


def python_refusal(app: App, python: str) -> UserError | None:
    """Returns the error for a version of Python that the project excludes; None if the project allows it."""
    files = (folder / "pyproject.toml" for folder in project_folders(app.path))
    project = next((read_toml(file) for file in files if file.is_file()), {})
    if not (needed := other_python(project, python)):
        return None
    choices = sorted(CHOICES, key=lambda choice: abs(CHOICES.index(choice) - CHOICES.index(DEBIANS)))
    fitting = next((choice for choice in choices if choice != app.python and not other_python(project, choice)), None)
    hint = f'set python = "{fitting}" in [apps.{app.spec_name}]' if fitting else "run the app from a Dockerfile"
    runs_on = "the release would have" if app.python else "the servers have"
    problem = f"pyproject.toml requires Python {needed}, and {runs_on} {python}"
    return UserError(f"apps.{app.spec_name}.python", problem, hint)
