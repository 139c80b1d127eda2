"""Sites that stand for a whole module or session. Every test heals what it breaks."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager

import pytest

from tests.lab.connections import complete
from tests.lab.sites import LabSite, copied


@contextmanager
def standing(site: LabSite, made_by: LabSite | None = None) -> Iterator[LabSite]:
    """The site in the lab, and nothing of it afterwards. `made_by`: the same site with another version's command."""
    if os.geteuid() != 0:
        pytest.fail("lab tests need root: sudo make test")
    site.lab("down")
    try:
        maker = made_by or site
        maker.lab("up")
        maker.await_verdict()
        yield site
    finally:
        complete(site.connections.close())
        site.lab("down")


@contextmanager
def example(name: str, folders: pytest.TempPathFactory, *changes: Callable[[LabSite], None]) -> Iterator[LabSite]:
    copy = copied(name, folders.mktemp(name))
    for change in changes:
        change(copy)
    with standing(copy) as site:
        yield site


@pytest.fixture(scope="module")
def trio(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    with example("trio", tmp_path_factory) as site:
        yield site
