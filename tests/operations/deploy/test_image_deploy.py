"""An image travels the way of any release: to all servers, back again, and nothing twice."""

from __future__ import annotations

import platform
from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.errors import UserError
from colonnade.model.container_image import ContainerImage
from tests.build.engine import FakeEngine
from tests.operations.deploy.bench import Bench


@pytest.fixture
def engine(bench: Bench, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FakeEngine:
    """The bench's app is in its image from now on."""
    files = {"bin/node*": "x" * 200_000, "app/server.js": "listen()", "app/public/site.css": "a {}"}
    fake = FakeEngine(tmp_path / "engine", files, {"Cmd": ["node", "server.js"], "WorkingDir": "/app"})
    monkeypatch.setenv("PATH", f"{fake.install()}:/usr/bin:/bin")
    monkeypatch.setattr(platform, "machine", lambda: "x86_64")
    bench.write(Dockerfile="FROM node\n")
    bench.app = replace(bench.app, command=None, image=ContainerImage(dockerfile="Dockerfile"), static="public")
    return fake


def test_deploy_a_change_and_go_back(bench: Bench, engine: FakeEngine) -> None:
    first = bench.deploy()
    assert bench.world.serving(first)
    app, web = bench.world.machines["app1"], bench.world.machines["web1"]
    assert (app.root / "current/root/app/server.js").read_text() == "listen()"
    assert (web.root / "releases" / first / "static/site.css").exists()
    assert not (web.root / "releases" / first / "root").exists()
    engine.files["app/server.js"] = "listen(1)"
    engine.write("2")
    bench.sent.clear()
    second = bench.deploy()
    assert second != first
    assert bench.world.serving(second)
    assert 0 < max(total for _, _, total in bench.sent) < 2_000
    assert bench.rollback() == first
    assert bench.world.serving(first)


def test_a_release_that_crashes_leaves_the_old_one(bench: Bench, engine: FakeEngine) -> None:
    first = bench.deploy()
    # The bench's systemd looks for this file.
    engine.files["app/crash"] = ""
    engine.write("2")
    with pytest.raises(UserError):
        bench.ship(bench.built())
    assert bench.world.serving(first)
