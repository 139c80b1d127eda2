"""A small application, and servers to deploy it on."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.model.site import Role
from tests.build.conftest import bundle, cache, folder, write  # noqa: F401 - fixtures
from tests.operations.deploy.bench import Bench
from tests.operations.deploy.fleet import world
from tests.sites import designed


@pytest.fixture
def bench(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Bench]:
    layout = designed("guestbook").layout
    servers = dict.fromkeys((*layout.with_role(Role.APP), *layout.with_role(Role.WEB)))
    shop = tmp_path / "shop"
    (shop / "static").mkdir(parents=True)
    (shop / "main.py").write_text("app = 1\n")
    (shop / "static/site.css").write_text("body {}")
    app = replace(
        layout.site.apps[0], path=shop, asgi=None, command="python main.py", migrate="true", canary=0, start=1
    )
    # These servers have no access log.
    app = replace(app, watch=0)
    made = Bench(world(servers, tmp_path / "servers", monkeypatch), shop, app, [])
    yield made
    made.world.disconnect()
