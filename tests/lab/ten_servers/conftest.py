"""The guestbook on ten servers with one role each, after a real first `apply`."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.lab.conftest import example
from tests.lab.probing import add_probe
from tests.lab.sites import LabSite


@pytest.fixture(scope="package")
def ten_servers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    with example("guestbook", tmp_path_factory, add_probe) as site:
        yield site


@pytest.fixture
def guestbook(ten_servers: LabSite) -> LabSite:
    """Each test begins with a site that is whole."""
    ten_servers.await_verdict()
    return ten_servers
