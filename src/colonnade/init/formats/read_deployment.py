"""Gives each file of the chosen deployment to its reader, and lists the files of all other deployments."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace

from colonnade.init import questions
from colonnade.init.declarations import Command, Declaration, Doubt, FileRead, Unused
from colonnade.init.formats import compose, heroku, platforms
from colonnade.init.formats.deployment import Deployment
from colonnade.init.project.deployment_files import (
    COMPOSE,
    FLY,
    FOR_DEVELOPERS,
    KAMAL,
    OTHER_COMPOSE,
    PROCFILE,
)
from colonnade.init.project.documents import read_text
from colonnade.init.project.scripts import script_of

READERS: dict[str, Callable[[Deployment, str], Iterable[Declaration]]] = {
    re.escape(KAMAL): platforms.read_kamal,
    re.escape(FLY): platforms.read_fly,
    PROCFILE: heroku.read_procfile,
    r"app\.json": heroku.read_app_json,
}
"""By the file's path. The Dockerfile and the files of buildpacks are read later, since all these count before them."""
WITH_SCHEDULES = re.compile(r"cron|\.timer$|schedule\.rb")
"""By the file's name. Running the app does not show what never starts."""
WITH_PROCESSES = re.compile(r"(?m)^\s*(\[program:|(mules?|spooler|(smart-)?attach-daemon2?|(unique-)?cron2?) *=)")
"""By the text of a configuration of supervisord or uWSGI."""


def read_files(deployment: Deployment, python_folder: str | None) -> Iterator[Declaration]:
    """Yields what the deployment's files declare. Raises UserError for a file that cannot be parsed to its end."""
    folders = list(dict.fromkeys((deployment.root / deployment.context, deployment.root)))
    for item in _declarations(deployment, python_folder):
        yield replace(item, script=script_of(item.text, folders)) if isinstance(item, Command) else item


def _declarations(deployment: Deployment, python_folder: str | None) -> Iterator[Declaration]:
    for source in deployment.files:
        if re.fullmatch(f"{COMPOSE}|{OTHER_COMPOSE}", source):
            yield FileRead(source, source)
            yield from compose.read_services(deployment, source, python_folder)
        elif read := next((read for pattern, read in READERS.items() if re.fullmatch(pattern, source)), None):
            yield FileRead(source, source)
            yield from read(deployment, source)


def list_unread(deployment: Deployment, files: Iterable[str], private: Iterable[str]) -> Iterator[Declaration]:
    """Yields a declaration for each deployment file that no reader has taken, and for each hidden private file."""
    for source in sorted(private):
        yield Unused("file", source, source, "git ignores it, so it may have secrets")
    for source in files:
        is_of_vercel = source.endswith("vercel.json") and '"crons"' in read_text(deployment.root / source)
        if source in deployment.files:
            yield Unused("file", source, source, "nothing in it applies to this app")
        elif FOR_DEVELOPERS.search(source):
            yield Unused("file", source, source, "its name says that it is for development")
        elif is_of_vercel or WITH_SCHEDULES.search(source):
            yield Doubt("file", source, source, questions.not_scheduled("COMMAND"))
        elif not deployment.files and WITH_PROCESSES.search(read_text(deployment.root / source)):
            yield Doubt("file", source, source, questions.PROGRAMS_NOT_RUN)
        elif deployment.files:
            yield Unused("file", source, source, f"it is not of the deployment with {deployment.files[0]}")
        else:
            yield Unused("file", source, source, "the app runs from its source alone")
