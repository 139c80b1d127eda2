"""A server unpacks a release as root: no path or link in it leads root outside."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from colonnade.build import archive
from colonnade.build.archive import Member
from colonnade.build.layer import layer
from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.steps import collect, release
from tests.build.test_layer import app_in, made


@pytest.fixture
def layers(tmp_path: Path) -> Path:
    (tmp_path / "layers").mkdir()
    return tmp_path / "layers"


@pytest.fixture
def outside(tmp_path: Path) -> Path:
    (tmp_path / "outside").mkdir()
    (tmp_path / "outside/secret.py").write_text("KEY = 'secret'\n")
    return tmp_path / "outside"


def link(name: str, target: Path) -> Member:
    return Member(name, b"", target=str(target))


@pytest.mark.parametrize("case", ["dots", "file below a link", "link below a link", "bytecode"])
def test_nothing_is_written_outside(case: str, layers: Path, outside: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    members = {
        "dots": [Member("../../outside/new", b"x")],
        "file below a link": [link("a", outside), Member("a/new", b"x")],
        "link below a link": [link("a", outside), link("a/new", outside)],
        "bytecode": [link("__pycache__", outside), Member("new.py", b"x = 1")],
    }
    with pytest.raises(Failed, match=r"outside the release|could not be unpacked"):
        made(layers, layer("app", members[case]), monkeypatch)
    assert [path.name for path in outside.iterdir()] == ["secret.py"]


def test_an_archive_has_only_keys_for_names(layers: Path, outside: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    pack = archive.write(layers.parent / "pack", [Member("../../../outside/new", b"x")])
    with pytest.raises(Failed, match="outside the release"):
        made(layers, layer("app", [Member("a", b"x")]), monkeypatch, pack)
    assert not (outside / "new").exists()


def test_a_link_is_not_compiled(layers: Path, outside: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    folder = made(layers, layer("app", [link("a.py", outside / "secret.py"), Member("b.py", b"")]), monkeypatch)
    assert [path.name[0] for path in folder.glob("__pycache__/*")] == ["b"]


@pytest.mark.parametrize(("kind", "name"), [("static", "css/a"), ("root", "etc"), ("root", ".colonnade/passwd")])
def test_links_that_others_follow_are_refused(
    kind: str, name: str, layers: Path, outside: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    folder = made(layers, layer("app", [link(name, outside)]), monkeypatch)
    with pytest.raises(Failed, match="must not be a link"), app_in(layers.parent) as app:
        release.add_release(app, "r", {kind: folder.name}, {})


def test_collect_makes_no_folder_outside(tmp_path: Path, outside: Path) -> None:
    (tmp_path / "app").mkdir()
    (tmp_path / "app/public").symlink_to(outside)
    with pytest.raises(Failed, match="leads outside the release"):
        collect.copy_app(str(tmp_path / "collect"), str(tmp_path / "app"), {"static": "public/static"})
    assert [path.name for path in outside.iterdir()] == ["secret.py"]


def test_collect_is_given_nothing_from_outside(tmp_path: Path, outside: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "app/static").mkdir(parents=True)
    (tmp_path / "app/static/a").symlink_to(outside)
    given, copy = [], tmp_path / "collect/app"
    monkeypatch.setattr(os, "lchown", lambda path, *owner: given.append(Path(path)))
    collect.copy_app(str(copy.parent), str(tmp_path / "app"), {"static": "static", "user": "nobody"})
    assert set(given) == {copy, copy / "static", copy / "static/a"}
    assert (copy / "static/a").is_symlink()
