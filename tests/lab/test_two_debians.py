"""A site on its way from Debian 13 to 14: one server of each tier in front of the database has 14."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.lab.conftest import standing
from tests.lab.machines import on
from tests.lab.releases import deploy, edited, live
from tests.lab.sites import LabSite, copied
from tests.lab.traffic import traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]

MOVED = """
[lab]
suites = { lb2 = "forky", web2 = "forky", app2 = "forky" }
"""


@pytest.fixture(scope="module")
def moving(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    with standing(copied("guestbook", tmp_path_factory.mktemp("moving"), MOVED)) as site:
        yield site


def test_both_serve_a_deploy_and_a_rollback(moving: LabSite) -> None:
    pythons = {on(moving, server, "python3 -V") for server in ("app1", "app2")}
    assert len(pythons) == 2
    first = live(moving)
    with traffic(moving) as running:
        with edited(moving, "main.py", "\n# Another release.\n"):
            deploy(moving)
        assert live(moving) != first
        for server in ("app1", "app2"):
            moving.run("drain", server, "-e", "lab")
            running.await_writes(5)
            moving.run("undrain", server, "-e", "lab")
        moving.run("rollback", "-e", "lab")
        assert live(moving) == first
    assert running.seen.failures == []
    assert moving.run("plan", "-e", "lab", "--exit-code").returncode == 0
