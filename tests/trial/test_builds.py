"""Which edits run an app's `build` again in a trial, and which end a build that is under way."""

from __future__ import annotations

import asyncio
from pathlib import Path
from types import SimpleNamespace

import pytest

from colonnade.build.bundle import build
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.remote.waiting import Wait
from colonnade.trial import builds, changes


class Project:
    """An app whose `build` counts its runs, and waits while the file `hold` exists."""

    def __init__(self, root, monkeypatch, command="cat src.js >out.js", first=":"):
        self.root, self.folder, self.said, self.builds = root, root / "shop", [], builds.Builds()
        self.folder.mkdir()
        self.write({"app.py": "1", "old.py": "", "src.js": "1"})
        wait = f"(while test -e {root}/hold; do sleep 0.05; done) & echo $! >>{root}/runs; wait"
        app = App("web", self.folder, command="./serve", build=f"{first}; {wait}; {command}")
        self.session = SimpleNamespace(site=SimpleNamespace(apps=(app,)))
        monkeypatch.setattr(builds, "bundles", lambda *_: [(app, build(app, self.said.append, cache=root / "cache"))])

    def write(self, files):
        for name, text in files.items():
            (self.folder / name).unlink() if text is None else (self.folder / name).write_text(text)

    @property
    def runs(self):
        return (self.root / "runs").read_text().split() if (self.root / "runs").exists() else []

    async def round(self, files=None):
        """Returns the files of the release."""
        self.write(files or {})
        ((_, bundle),) = await self.builds.for_round(self.session)
        return {member.name: member.read().decode() for layer in bundle.of("app") for member in layer.members}

    async def cancelled_round(self):
        (self.root / "hold").touch()
        work = asyncio.create_task(self.round())
        await self.wait_for_runs(1)
        work.cancel()

    async def wait_for_runs(self, count):
        wait = Wait(60, 0.01)
        while len(self.runs) < count:
            await wait.pause_or_raise(UserError("build", "did not begin"))


def is_running(process):
    stat = Path(f"/proc/{process}/stat")
    return stat.exists() and stat.read_text().split()[2] != "Z"


def test_an_edit_of_python_keeps_the_output_and_any_other_edit_does_not(tmp_path, monkeypatch):
    async def edit(project):
        await project.round()
        files = await project.round({"app.py": "2", "new.py": "", "old.py": None})
        assert files == {"app.py": "2", "new.py": "", "out.js": "1", "src.js": "1"}
        assert len(project.runs) == 1 and "only Python has changed" in project.said[-1]
        assert (await project.round({"src.js": "2"}))["out.js"] == "2"
        await project.round({".env.production": "A=1"})
        assert len(project.runs) == 3

    asyncio.run(edit(Project(tmp_path, monkeypatch)))


@pytest.mark.parametrize("command", ["echo built >>$(echo app.p)y", ": python; cat app* >out"])
def test_a_build_that_runs_python_or_writes_the_edited_file_runs_again(tmp_path, monkeypatch, command):
    async def edit(project):
        await project.round()
        await project.round({"app.py": "2"})
        assert len(project.runs) == 2

    asyncio.run(edit(Project(tmp_path, monkeypatch, command)))


def test_a_front_end_beside_the_apps_folder_is_watched_and_built_again(tmp_path, monkeypatch):
    (tmp_path / ".colonnadeignore").write_text("cache/\nruns\n")

    async def edit(project):
        await project.round({"../colonnade.toml": "", "../main.js": "1", "../tool.py": "1"})
        assert (await project.round({"app.py": "2", "../tool.py": "2"}))["app.py"] == "2"
        assert len(project.runs) == 1
        assert (await project.round({"../main.js": "2"}))["out.js"] == "2"

    asyncio.run(edit(project := Project(tmp_path, monkeypatch, "cat main.js >shop/out.js", "cd ..")))
    spec = SimpleNamespace(site=project.session.site, path=tmp_path / "colonnade.toml", secrets_path="")
    assert str(tmp_path / "main.js") in changes.stamps(spec)


def test_an_edit_of_the_front_end_kills_its_build(tmp_path, monkeypatch):
    async def edit(project):
        await project.cancelled_round()
        work = asyncio.create_task(project.round({"src.js": "2"}))
        await project.wait_for_runs(2)
        is_first_running = is_running(project.runs[0])
        (tmp_path / "hold").unlink()
        assert (await work)["out.js"] == "2"
        assert not is_first_running

    asyncio.run(edit(Project(tmp_path, monkeypatch)))


def test_an_edit_of_python_lets_the_build_go_on(tmp_path, monkeypatch):
    async def edit(project):
        await project.cancelled_round()
        work = asyncio.create_task(project.round({"app.py": "2"}))
        await asyncio.sleep(0.6)
        (tmp_path / "hold").unlink()
        assert (await work)["app.py"] == "2"
        assert len(project.runs) == 1

    asyncio.run(edit(Project(tmp_path, monkeypatch)))


def test_the_end_of_a_trial_kills_the_build(tmp_path, monkeypatch):
    async def end(project):
        await project.cancelled_round()
        project.builds.cancel()

    # It returns when the build's thread has ended.
    asyncio.run(end(project := Project(tmp_path, monkeypatch)))
    assert not is_running(project.runs[0])


def test_a_build_that_fails_at_the_first_start_runs_once(tmp_path, monkeypatch):
    async def start(project):
        project.builds.begin_early(project.session)
        with pytest.raises(UserError, match="failed with status 127") as caught:
            await project.round()
        assert len(project.runs) == 1
        assert "this computer" in caught.value.hint

    asyncio.run(start(Project(tmp_path, monkeypatch, "no-such-npm run build")))
