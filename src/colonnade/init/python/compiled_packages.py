"""Why a Python app without a Dockerfile needs an image: a package needs a compiler, or its Python is too old."""

from __future__ import annotations

import re
import shlex
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from colonnade.build.requirements import PLAIN
from colonnade.init.project.manifests import OF_PYTHON, read_manifests
from colonnade.model.python_versions import CHOICES

WITHOUT_WHEEL = {
    "mysqlclient": "default-libmysqlclient-dev",
    "mariadb": "libmariadb-dev",
    "python-ldap": "libldap-dev libsasl2-dev",
    "django-auth-ldap": "libldap-dev libsasl2-dev",
    "gssapi": "libkrb5-dev",
    "pycairo": "libcairo2-dev",
    "pygobject": "libcairo2-dev libgirepository-2.0-dev",
    "gdal": "libgdal-dev",
    "pyicu": "libicu-dev",
    "pdftotext": "libpoppler-cpp-dev",
    "pycups": "libcups2-dev",
    "systemd-python": "libsystemd-dev",
}
"""Common packages without a wheel for Linux, with the Debian packages that they are compiled against."""
INSTALL = {
    "uv.lock": "pip install uv && UV_PROJECT_ENVIRONMENT=/usr/local uv sync --frozen --no-dev --inexact",
    "poetry.lock": "pip install poetry && POETRY_VIRTUALENVS_CREATE=false poetry install --only main --no-root",
    "pdm.lock": "pip install pdm && pdm export --prod -o /tmp/locked.txt && pip install -r /tmp/locked.txt",
    **{name: f"pip install -r {name}" for name in PLAIN},
    "Pipfile.lock": "pip install pipenv && pipenv install --system --deploy",
}
"""The command that installs the packages of each lock or list. The first file that exists decides."""


@dataclass(frozen=True, slots=True)
class ImageNeed:
    reason: str
    python: str
    libraries: tuple[str, ...]
    install: str
    """The command that installs the packages, with the project in /app."""


def image_need(root: Path, path: str, python: str) -> ImageNeed | None:
    """Returns why the app in the folder `path` needs an image; None if it can run without."""
    compiled = {
        name: source
        for source, text in read_manifests(root, path, OF_PYTHON).items()
        for name in WITHOUT_WHEEL
        if re.search(rf"""(?im)(^\s*|["']){name.replace("-", "[-_]")}(?![\w.-]| *@)""", text)
        and "--find-links" not in text
    }
    if not compiled and python in CHOICES:
        return None
    reasons = (f"{name} needs a compiler ({source})" for name, source in compiled.items())
    reason = next(reasons, f"Python {python} is older than {CHOICES[0]}")
    libraries = tuple(library for name in compiled for library in WITHOUT_WHEEL[name].split())
    folders = (PurePosixPath(path), *PurePosixPath(path).parents)
    lists = ((folder, name) for folder in folders for name in INSTALL if (root / folder / name).is_file())
    folder, name = next(lists, (folders[0], ""))
    install = f"cd {shlex.quote(str('/app' / folder))} && {INSTALL.get(name, 'pip install .')}"
    return ImageNeed(reason, python, libraries, install)
