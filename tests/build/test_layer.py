"""Layers: what shares a key, what a server makes of them, and that it takes nothing that changed on the way."""

from __future__ import annotations

import io
import json
import os
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from grp import getgrgid
from pathlib import Path
from types import SimpleNamespace

import pytest

from colonnade.build import archive
from colonnade.build.archive import Member
from colonnade.build.layer import Layer, layer
from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.steps import bytecode, file_lists, layers, receive_layers, release_state
from colonnade.remote import agent
from tests.own_account import own_account


def lacking(folder: Path, kind: Layer) -> list[str] | None:
    """Keys of the files that a server needs for the layer; None where it has the layer."""
    groups = {kind.name: [*kind.groups]}
    unknown = file_lists.unknown(str(folder), groups)
    if not unknown:
        return None
    new = {group: kind.groups[group] for group in unknown[kind.name]}
    with app_in(folder.parent) as app:
        return receive_layers.find_missing_files(app, groups, new)[kind.name]


@contextmanager
def app_in(folder: Path) -> Iterator[str]:
    """The name of an app whose folder on the server is this one."""
    with pytest.MonkeyPatch.context() as patch, tempfile.NamedTemporaryFile() as lock:
        patch.setattr(release_state, "ROOT", str(folder.parent))
        patch.setattr(release_state, "LOCK", lock.name)
        yield folder.name


def made(
    folder: Path, kind: Layer, monkeypatch: pytest.MonkeyPatch, pack: Path | None = None, group: str | None = None
) -> Path:
    """The layer on a server that keeps its layers in the folder."""
    keys = lacking(folder, kind) or []
    packed = pack or kind.pack(folder.parent / "pack.tar.gz", keys)
    monkeypatch.setattr(sys, "stdin", SimpleNamespace(buffer=io.BytesIO(packed.read_bytes())))
    layers.fill(str(folder), kind.name, file_lists.entries(str(folder), kind.name), group)
    return folder / kind.name


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "layers").mkdir()
    return tmp_path / "layers"


def test_files_modes_times_and_links_arrive(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    run, main = Member("bin/run", b"#!/bin/sh\n", executable=True), Member("main.py", b"x = 1\n")
    path = made(folder, layer("app", [run, main, Member("again.py", b"", target="main.py")]), monkeypatch)
    assert (path / "bin/run").stat().st_mode & 0o777 == 0o755
    assert (path / "main.py").stat().st_mode & 0o777 == 0o644
    assert (path / "again.py").readlink() == Path("main.py")
    assert (path / "main.py").stat().st_mtime < 2_000_000_000
    assert list((path / "__pycache__").glob("main.*.pyc"))
    assert not (path / layers.BLOBS).exists()


def test_code_is_readable_by_its_group_alone(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    own = getgrgid(os.getgid()).gr_name
    code = made(folder, layer("app", [Member("main.py", b"x = 1\n")]), monkeypatch, group=own)
    files = made(folder, layer("static", [Member("site.css", b"a {}")]), monkeypatch)
    assert [path.stat().st_mode & 0o777 for path in (code, files)] == [0o750, 0o755]


def test_the_same_content_in_two_modes_is_two_files(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    member, other = Member("a", b"same"), Member("b", b"same", executable=True)
    path = made(folder, layer("app", [member, other]), monkeypatch)
    assert (path / "a").stat().st_ino != (path / "b").stat().st_ino


def test_only_what_is_new_is_asked_for_and_bytecode_comes_along(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    kept = Member("kept.py", b"k = 1\n")
    first = made(folder, layer("app", [kept, Member("main.py", b"x = 1\n")]), monkeypatch)
    second = layer("app", [kept, Member("main.py", b"x = 2\n")])
    assert len(lacking(folder, second) or ()) == 1
    path = made(folder, second, monkeypatch)
    assert (path / "kept.py").stat().st_ino == (first / "kept.py").stat().st_ino
    pyc = f"__pycache__/kept.{sys.implementation.cache_tag}.pyc"
    assert (path / pyc).stat().st_ino == (first / pyc).stat().st_ino
    assert lacking(folder, second) is None


@pytest.mark.parametrize("many", [0, 100], ids=["compileall", "here"])
def test_bytecode_names_the_place_where_the_layer_ends_up(
    folder: Path, monkeypatch: pytest.MonkeyPatch, many: int
) -> None:
    """A template of code that is no Python by itself is nobody's error."""
    monkeypatch.setattr(bytecode, "MANY", many)
    members = Member("shop/main.py", b"x = 1\n"), Member("shop/new.py", b"{{ name }}: )\n")
    path = made(folder, layer("app", members), monkeypatch)
    (pyc,) = (path / "shop/__pycache__").iterdir()
    assert str(path / "shop/main.py").encode() in pyc.read_bytes()


def test_what_changed_on_the_way_is_refused_and_leaves_nothing(
    folder: Path, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    wanted = layer("app", [Member("main.py", b"x = 1\n")])
    other = archive.write(tmp_path / "other.tar.gz", [Member(wanted.parts[0].key, b"x = 2\n", mtime=0)])
    with pytest.raises(Failed, match="arrived corrupt"):
        made(folder, wanted, monkeypatch, other)
    assert not (folder / wanted.name).exists()


def test_a_disk_that_is_too_full_is_told_with_numbers(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(layers, "free_bytes", lambda path: 70 << 20)
    wanted = layer("app", [Member("large", b"0" * (4 << 20))])
    with pytest.raises(Failed, match="70 MB free, and the release needs 8 MB and leaves 64 MB to the daemons"):
        lacking(folder, wanted)
    # Not even its list, for which there may be no room at all.
    assert list(folder.iterdir()) == []


def test_what_no_release_uses_goes(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    old, new = (layer("app", [Member("a", text)]) for text in (b"1", b"2"))
    made(folder, old, monkeypatch)
    made(folder, new, monkeypatch)
    (folder / "half.part").mkdir()
    layers.sweep(str(folder), {new.name})
    assert sorted(path.name for path in folder.iterdir()) == [new.name, f"{new.name}.groups", f"{new.name}.json"]


def test_an_image_gets_the_apps_user_and_keeps_its_own(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    own = own_account()
    users = Member(".colonnade/passwd", b"node:x:1000:1000::/home/node:/bin/sh\n")
    members = [users, Member(".colonnade/group", b""), Member("tmp", b"", folder=True), Member("a.py", b"x = 1\n")]
    image = layer("root", members)
    packed = image.pack(folder.parent / "pack.tar.gz", lacking(folder, image) or [])
    monkeypatch.setattr(sys, "stdin", SimpleNamespace(buffer=io.BytesIO(packed.read_bytes())))
    layers.fill(str(folder), image.name, file_lists.entries(str(folder), image.name), own, image.kind)
    first, second = (folder / image.name / "etc/passwd").read_text().splitlines()
    assert first.startswith(f"{own}:x:{os.getuid()}:")
    assert second.startswith("node:x:1000:")
    assert (folder / image.name / "tmp").is_dir()
    assert not (folder / image.name / "__pycache__").exists()
    # The next release finds its files there.
    assert lacking(folder, layer("root", [*members, Member("b.py", b"x = 1\n")])) == []


@pytest.mark.slow
def test_a_changed_line_among_30000_files_sends_under_100_kb(folder: Path) -> None:
    """With the program that answers, which each of the two connections gets."""
    names = [f"usr/lib/node_modules/package-{number // 40}/dist/file-{number}.js" for number in range(30_000)]
    members = [Member(name, name.encode()) for name in names]
    assert len(lacking(folder, layer("root", members)) or ()) == 30_000
    changed = layer("root", [Member(names[0], b"changed"), *members[1:]])
    names_of_groups = {changed.name: [*changed.groups]}
    (unknown,) = file_lists.unknown(str(folder), names_of_groups).values()
    new = {group: changed.groups[group] for group in unknown}
    requests = (
        agent.payload(receive_layers.find_unknown_groups, "web", names_of_groups),
        json.dumps({"layers": names_of_groups, "groups": new}),
        agent.payload(receive_layers.fill_layer, "web", changed.name, "root", None),
    )
    assert len(new) == 1
    assert sum(map(len, requests)) < 100_000
