"""Two load balancers before one server with two apps that list custom domains, and the lab's public CA."""

import shutil
from pathlib import Path

import pytest

from tests.lab.conftest import standing
from tests.lab.custom_domains.visitor import Visitor
from tests.lab.sites import LabSite, renamed

HERE = Path(__file__).parent


@pytest.fixture(scope="package")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("domains")
    shutil.copytree(HERE / "app", folder / "app")
    spec = Path(shutil.copy(HERE / "colonnade.toml", folder))
    renamed(spec)
    with standing(LabSite(spec)) as site:
        yield site


@pytest.fixture
def visitor(site):
    return Visitor(site)
