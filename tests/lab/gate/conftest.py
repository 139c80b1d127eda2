"""The site of `make test`: three servers, with the shortest spec that runs the guestbook."""

from __future__ import annotations

import pytest

from tests.lab.conftest import example
from tests.lab.sites import renamed

SPEC = """\
name = "shop"
domain = "shop.example.com"
servers.all = { a = "203.0.113.2", b = "203.0.113.3", c = "203.0.113.4" }
apps.web = { path = ".", asgi = "guestbook.main:app", health = "/healthz", migrate = "python -m guestbook.migrate" }
"""


def write_shortest_spec(site):
    site.spec.write_text(SPEC)
    renamed(site.spec)


@pytest.fixture(scope="package")
def three_servers(tmp_path_factory):
    with example("guestbook", tmp_path_factory, write_shortest_spec) as site:
        yield site


@pytest.fixture
def site(three_servers):
    """Each test begins with a site that is whole."""
    three_servers.await_verdict()
    return three_servers
