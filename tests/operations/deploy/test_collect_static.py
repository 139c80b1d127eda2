"""`collect` runs on one app server, and every server gets what it made before any of them changes its release."""

from __future__ import annotations

import subprocess
from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.components.app.environment import placeholders
from colonnade.errors import UserError
from colonnade.model.app import App, Uploads
from colonnade.operations.deploy.files import collect_static
from tests.operations.deploy.bench import Bench

pytestmark = pytest.mark.slow

COPY = "cp -r assets/. out/ && echo made >out/made.txt"


@pytest.fixture
def collecting(bench: Bench) -> Bench:
    (bench.folder / "assets").mkdir()
    (bench.folder / "assets/site.css").write_text("body { color: red }\n" * 20)
    bench.app = replace(bench.app, static="out", collect=COPY)
    return bench


def test_the_app_and_nginx_see_what_it_made(collecting: Bench) -> None:
    live = collecting.deploy()
    assert collecting.world.serving(live)
    for name, machine in collecting.world.machines.items():
        folder = machine.root / "current" / ("app/out" if name.startswith("app") else "static")
        assert (folder / "made.txt").read_text() == "made\n"
        assert (folder / "site.css.gz").exists()
    assert [machine.collections for machine in collecting.world.machines.values()] == [1, 0, 0, 0]
    assert not (collecting.folder / "out").exists()


def test_its_last_output_is_kept_where_nothing_has_changed(collecting: Bench) -> None:
    first = collecting.deploy()
    collecting.write(main="2")
    collecting.deploy()
    (collecting.folder / "main").unlink()
    assert collecting.deploy() == first
    assert collecting.world.machines["app1"].collections == 2


def test_only_files_that_it_has_read_make_it_run_again(collecting: Bench) -> None:
    machine = collecting.world.machines["app1"]
    collecting.write(views="1")
    collecting.deploy()
    collecting.write(views="2")
    assert collecting.world.serving(collecting.deploy())
    assert machine.collections == 1
    (collecting.folder / "assets/site.css").write_text("body { color: blue }\n")
    collecting.deploy()
    assert machine.collections == 2
    assert "blue" in (machine.root / "current/app/out/site.css").read_text()
    collecting.again = True
    collecting.deploy()
    assert machine.collections == 3


@pytest.mark.parametrize("command", ["echo $PLACE", "ls ../../releases"])
def test_an_output_that_names_its_release_is_for_that_release(collecting: Bench, command: str) -> None:
    collecting.app = replace(collecting.app, collect=f"{command} >out/release.txt")
    collecting.write(views="1")
    collecting.deploy()
    collecting.write(views="2")
    collecting.deploy()
    assert collecting.world.machines["app1"].collections == 2


def test_files_of_the_static_folder_that_are_in_the_release_stay(collecting: Bench) -> None:
    (collecting.folder / "out").mkdir()
    (collecting.folder / "out/own.txt").write_text("own")
    collecting.deploy()
    folder = collecting.world.machines["app2"].root / "current/app/out"
    assert {path.name for path in folder.iterdir()} >= {"own.txt", "made.txt", "site.css"}


@pytest.mark.parametrize("static", ["static", None])
def test_what_it_writes_beside_the_source_belongs_to_the_release(bench: Bench, static: str | None) -> None:
    (bench.folder / "locale").mkdir()
    for name in ("locale/de.po", "locale/same.po", "version"):
        (bench.folder / name).write_text("hallo")
    command = "tr a-z A-Z <locale/de.po >locale/de.mo && echo 2 >version && ln -s nowhere broken && mkdir -p var/log"
    bench.app = replace(bench.app, static=static, collect=command)
    first = bench.deploy()
    (bench.folder / "locale/de.po").write_text("servus")
    assert bench.world.serving(bench.deploy())
    for name in ("app1", "app2"):
        root = bench.world.machines[name].root
        texts = [(root / "current/app" / path).read_text() for path in ("locale/de.mo", "locale/same.po", "version")]
        assert texts == ["SERVUS", "hallo", "2\n"]
        assert (root / f"releases/{first}/app/locale/de.mo").read_text() == "HALLO"
        assert (root / "current/app/var/log").is_dir()
    assert (bench.world.machines["web1"].root / "current/static/site.css").exists() == bool(static)
    assert (bench.folder / "version").read_text() == "hallo"


def test_it_cannot_take_the_place_of_the_uploads(bench: Bench) -> None:
    bench.app = replace(bench.app, uploads=Uploads("media"), collect="rm media && mkdir media && touch media/a")
    bench.deploy()
    assert (bench.world.machines["app2"].root / "current/app/media").is_symlink()


@pytest.mark.parametrize(
    ("command", "problem", "hint"),
    [
        ("echo no such finder >&2; exit 3", "failed on app1: ", "without secrets, database, cache or network"),
        ("echo 'Read-only file system: x' >&2; exit 1", "failed on app1: ", "only to the app's folder and to /tmp"),
        ("echo 'Error 111: Connection refused' >&2; exit 1", "failed on app1: ", "add --skip-checks"),
        ("true", "it collected no file", "remove both"),
        ("head -c 3000 /dev/zero >out/big", "it made more than 2 kB on app1", "copies no uploads"),
    ],
)
def test_what_fails_changes_nothing(
    bench: Bench, monkeypatch: pytest.MonkeyPatch, command: str, problem: str, hint: str
) -> None:
    monkeypatch.setattr(collect_static, "MOST", 2000)
    live = bench.deploy()
    bench.app = replace(bench.app, static="out", collect=command)
    with pytest.raises(UserError) as caught:
        bench.deploy()
    assert caught.value.where == "apps.web.collect"
    assert problem in caught.value.problem and hint in (caught.value.hint or "")
    assert bench.world.serving(live)


def test_it_gets_the_form_of_variables_and_no_secret(tmp_path: Path) -> None:
    env = (("MODE", "live"), ("DB", "${DATABASE_HOST}:${DATABASE_PASSWORD}:${PAYMENT_KEY}"))
    key = "c011ec70" * 8
    text = placeholders(App("web", tmp_path, command="x", env=env, secrets=("PAYMENT_KEY",)))
    lines = subprocess.run(["sh", "-c", f"{text}\nset"], capture_output=True, text=True, check=True).stdout.splitlines()
    assert {"MODE='live'", f"DB='127.0.0.1:collect:{key}'", f"PAYMENT_KEY='{key}'", f"SECRET_KEY='{key}'"} <= {*lines}
