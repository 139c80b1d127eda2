"""A release copied from one server to another: what one packs the other unpacks."""

from __future__ import annotations

import asyncio
import os
import subprocess
from dataclasses import replace
from grp import getgrgid
from pathlib import Path
from unittest.mock import AsyncMock

import pytest

from colonnade.apply import steps
from colonnade.apply.new_servers import execute
from colonnade.apply.new_servers.execute import make_current, pack_script, unpack_script
from colonnade.apply.plan import make_plan
from colonnade.components.app.image_sandbox import adopt_image
from colonnade.components.app.sandbox import restrict_code
from colonnade.errors import UserError
from colonnade.model.plan import RELEASE, Change
from colonnade.model.progress import Progress
from colonnade.model.site import Role, Server
from tests.apply.fleet import fleet_of
from tests.apply.world import applied, read
from tests.operations.deploy.fleet import world
from tests.own_account import own_account
from tests.sites import design_of, example


def copied(source: Path, target: Path, *parts: str) -> None:
    unpack = unpack_script(f"{target}/web", "r1", restrict_code(getgrgid(os.getgid()).gr_name))
    packed = subprocess.check_output(["/bin/sh", "-c", pack_script(f"{source}/web", "r1", parts)])
    subprocess.run(["/bin/sh", "-c", unpack], input=packed, check=True)


def test_a_release_arrives_with_its_layers_however_often(tmp_path: Path) -> None:
    source, target = tmp_path / "old", tmp_path / "new"
    (source / "web/layers/tree-1").mkdir(parents=True)
    (source / "web/layers/tree-1/main.py").write_text("app = 1\n")
    (source / "web/layers/files-1").mkdir()
    (source / "web/layers/files-1").chmod(0o755)
    (source / "web/layers/other").mkdir()
    (source / "web/releases/r1").mkdir(parents=True)
    (source / "web/releases/r1/app").symlink_to("../../layers/tree-1")
    (source / "web/releases/r1/static").symlink_to("../../layers/files-1")
    (source / "web/releases/r1/release.env").write_text("COLONNADE_RELEASE=r1\n")
    (source / "web/releases/r1/runtime.uvicorn").touch()
    (target / "web").mkdir(parents=True)
    for _ in range(2):
        copied(source, target, "static")
    assert [path.name for path in (target / "web/layers").iterdir()] == ["files-1"]
    for _ in range(2):
        copied(source, target, "app", "site", "runtime.*")
    assert (target / "web/releases/r1/app/main.py").read_text() == "app = 1\n"
    assert (target / "web/releases/r1/release.env").read_text() == "COLONNADE_RELEASE=r1\n"
    assert (target / "web/releases/r1/runtime.uvicorn").exists()
    assert sorted(path.name for path in (target / "web").iterdir()) == ["layers", "releases"]
    modes = {path.name: path.stat().st_mode & 0o777 for path in (target / "web/layers").iterdir()}
    assert modes == {"files-1": 0o755, "tree-1": 0o750}
    assert (target / "web/releases/r1").stat().st_mode & 0o777 == 0o755


def test_an_image_gets_the_number_that_the_apps_user_has_here(tmp_path: Path) -> None:
    image = tmp_path / "releases/r1/root"
    for name in ("passwd", "group"):
        (image / ".colonnade").mkdir(parents=True, exist_ok=True)
        (image / "etc").mkdir(exist_ok=True)
        (image / ".colonnade" / name).write_text("node:x:1000:\n")
        (image / "etc" / name).write_text("theirs:x:1:\nnode:x:1000:\n")
    own = own_account()
    for _ in range(2):
        subprocess.run(["/bin/sh", "-c", adopt_image(own)], cwd=tmp_path, check=True)
    first, second = (image / "etc/passwd").read_text().splitlines()
    assert first == f"{own}:x:{os.getuid()}:{os.getgid()}::/tmp:/bin/sh"
    assert second == "node:x:1000:"
    assert image.stat().st_mode & 0o777 == 0o750


def test_what_has_arrived_is_current_and_the_monitors_know(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    made = world([example("guestbook").by_name["app2"]], tmp_path, monkeypatch)
    asyncio.run(make_current(made.fleet.remotes["app2"], "web", "r1"))
    assert made.machines["app2"].current() == "r1"
    text = (tmp_path / "app2/metrics/release-web.prom").read_text()
    assert text == 'colonnade_release_info{app="web",release="r1"} 1\n'


def test_one_that_cannot_be_made_current_is_a_failure(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    made = world([example("guestbook").by_name["app2"]], tmp_path, monkeypatch)
    (tmp_path / "app2/web/current").mkdir()
    with pytest.raises(UserError, match="Is a directory") as caught:
        asyncio.run(make_current(made.fleet.remotes["app2"], "web", "r1"))
    assert caught.value.where == "app2"


def test_twenty_new_servers_stay_within_the_sessions_that_their_source_allows(monkeypatch: pytest.MonkeyPatch) -> None:
    running, most, copied = set(), [], []

    async def copy(fleet, server, step, what):
        running.add(server)
        most.append(len(running))
        await asyncio.sleep(0.01)
        running.remove(server)
        copied.append(server)

    monkeypatch.setattr(steps, "copy_app_state", copy)
    guestbook = example("guestbook")
    new = tuple(Server(f"new{n}", f"10.0.1.{n}", frozenset({Role.WEB})) for n in range(1, 21))
    site = replace(guestbook, servers=(*guestbook.servers, *new))
    changes = [Change(server.name, RELEASE, "ship", "release", step={"op": "ship", "source": "web1"}) for server in new]
    asyncio.run(steps.apply_changes(site, fleet_of(design_of(site)), changes, Progress(lambda *_: None)))
    assert len(copied) == 20
    # Of sshd's ten, the lock and the agents have some.
    assert 1 < max(most) <= 5


def test_a_server_with_two_roles_gets_both_parts_of_a_release_after_an_interruption(monkeypatch):
    """The next plan takes a server with a current release for complete."""
    machines, design = applied("trio")
    machines["a"].releases["web"] = machines["b"].releases["web"] = "r1"
    copied = []

    async def copy(fleet, server, step, what):
        copied.append(step["parts"][0])

    async def set_current(remote, app, release):
        machines[remote.server.name].releases[app] = release

    def apply_first(count):
        for change in [change for change in make_plan(design, read(machines)).changes if change.action == "ship"][
            :count
        ]:
            asyncio.run(execute.copy_app_state(fleet_of(design), change.server, change.step, change.target))

    monkeypatch.setattr(execute, "copy_release", copy)
    monkeypatch.setattr(execute, "copy_state_files", AsyncMock())
    monkeypatch.setattr(execute, "make_current", set_current)
    apply_first(1)
    assert (copied, machines["c"].releases) == (["static"], {})
    apply_first(2)
    assert (copied, machines["c"].releases) == (["static", "static", "app"], {"web": "r1"})
