from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from tests.lab.conftest import standing
from tests.lab.generations.shop_site import Shop
from tests.lab.sites import LabSite, renamed


@pytest.fixture(scope="package")
def shop(tmp_path_factory):
    folder = tmp_path_factory.mktemp("placement") / "site"
    shutil.copytree(Path(__file__).parent, folder, ignore=shutil.ignore_patterns("__pycache__"))
    site = LabSite(folder / "colonnade.toml")
    renamed(site.spec)
    with standing(site):
        yield Shop(site)
