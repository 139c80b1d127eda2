"""Django projects as the framework's own commands make them."""

from __future__ import annotations

import subprocess
from pathlib import Path

import uv

from tests.lab.sites import LabSite


def run_tool(folder: Path, requirement: str, *command: str) -> None:
    words = (uv.find_uv_bin(), "tool", "run", "--from", requirement, *command)
    done = subprocess.run(words, cwd=folder, text=True, capture_output=True)
    assert done.returncode == 0, done.stderr


def create_superuser(site: LabSite, *options: str) -> None:
    """The user `ops` with the password `only-here`."""
    password = ("env", "DJANGO_SUPERUSER_PASSWORD=only-here")
    account = ("createsuperuser", "--noinput", "--username", "ops", "--email", "ops@example.com")
    site.run("exec", "-e", "lab", *options, "--", *password, "python", "manage.py", *account)
