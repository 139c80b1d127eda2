"""Three servers with the shortest spec for a Flask app with Celery and two apps with `command`."""

import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from tests.lab.sites import COMMAND, LabSite, renamed
from tests.lab.upgrade.old_site import set_up_by_release
from tests.promises.releases import RELEASES, check_out, command_of


@pytest.fixture(scope="package")
def old_site(tmp_path_factory):
    """The newest release has set the site up."""
    folder = tmp_path_factory.mktemp("defaults")
    project = shutil.copytree(Path(__file__).with_name("site"), folder / "site/shop")
    site = LabSite(project / "colonnade.toml", command_of(check_out(RELEASES[-1], folder / "release")))
    renamed(site.spec)
    with set_up_by_release(site):
        yield site


@pytest.fixture
def site(old_site):
    """The first test upgrades the site."""
    return replace(old_site, command=COMMAND)
