"""A recipe of the manual as a site in the lab."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.lab.conftest import standing
from tests.lab.sites import COMMAND, LabSite, renamed
from tests.sites import ROOT


@contextmanager
def recipe(name: str, folder: Path, **secrets: str) -> Iterator[LabSite]:
    shutil.copytree(ROOT / "docs/recipes" / name, folder / name, ignore=shutil.ignore_patterns(".colonnade", "*.age"))
    site = LabSite(folder / name / "colonnade.toml")
    renamed(site.spec)
    for key, value in secrets.items():
        words = [COMMAND, "secrets", "set", key, "-e", "lab"]
        subprocess.run(words, cwd=site.spec.parent, input=value, text=True, check=True, capture_output=True)
    with standing(site):
        yield site


def address_of(site: LabSite) -> str:
    return site.addresses[0].removeprefix("https://").strip("/")
