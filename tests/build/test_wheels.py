"""Packages that are published as source only, from a folder in place of an index, by the uv that is installed."""

from __future__ import annotations

import hashlib
import json
import zipfile
from pathlib import Path

import pytest
from packaging.tags import sys_tags

from colonnade.build.bundle import build
from colonnade.build.wheels import Target
from colonnade.errors import UserError
from colonnade.model.app import App
from tests.build.conftest import Build, Write
from tests.build.source_packages import COMPILES, source_package

pytestmark = pytest.mark.slow
OWN_TAG = str(next(sys_tags()))


@pytest.fixture
def require(write: Write, folder: Path) -> Write:
    """Writes requirements.txt; its packages come from the folder `index`."""

    def written(*lines: str) -> Path:
        return write("requirements.txt", "\n".join(("--no-index", "--find-links ./index", *lines)))

    return written


def test_pure_python_is_built_and_the_wait_has_a_name(bundle: Build, require: Write, folder: Path) -> None:
    source_package(folder / "index", "plain")
    require("plain==1")
    said: list[str] = []
    built = bundle(say=said.append)
    assert built.requirements == ("plain==1",)
    assert said == ["installing requirements.txt for Python 3.13 on x86_64", "trying to build plain from source"]


def test_pipenvs_lock_is_installed_without_its_packages_for_development(
    bundle: Build, write: Write, folder, monkeypatch
):
    archive = source_package(folder / "index", "plain")
    monkeypatch.setenv("UV_FIND_LINKS", str(folder / "index"))
    monkeypatch.setenv("UV_OFFLINE", "1")
    plain = {"version": "==1", "hashes": [f"sha256:{hashlib.sha256(archive.read_bytes()).hexdigest()}"]}
    packages = {"plain": plain, "windows": {"version": "==1", "markers": "os_name == 'nt'"}}
    write("Pipfile.lock", json.dumps({"_meta": {}, "default": packages, "develop": {"tests": {"version": "==1"}}}))
    assert bundle().requirements == ("plain==1",)
    write("Pipfile.lock", "<<<<<<< HEAD")
    with pytest.raises(UserError, match=r"Pipfile\.lock: not a lock file of Pipenv"):
        bundle()


def test_pure_python_with_the_tag_of_this_computer_is_taken(require: Write, folder: Path, cache: Path) -> None:
    source_package(folder / "index", "tagged", tag=OWN_TAG, requires="plain")
    source_package(folder / "index", "plain")
    require("tagged==1")
    built = build(App("web", folder, command="true"), print, (Target("3.10", "aarch64"),), cache=cache)
    assert built.requirements == ("plain==1", "tagged==1")


def test_every_package_that_needs_a_compiler_is_named_with_a_way_out(require: Write, folder: Path, cache: Path) -> None:
    source_package(folder / "index", "native", before=COMPILES)
    source_package(folder / "index", "tagged", before="content = b'\\x7fELF'", tag=OWN_TAG)
    source_package(folder / "index", "plain")
    require("native==1", "tagged==1", "plain==1")
    # No computer runs the tests with this Python. Servers with the computer's own Python could use `tagged`.
    with pytest.raises(UserError) as caught:
        build(App("web", folder, command="true"), print, (Target("3.10", "x86_64"),), cache=cache)
    assert str(caught.value) == (
        f"{folder}/requirements.txt: native==1 and tagged==1 need a compiler, and have no wheel for Python 3.10 on "
        "x86_64\n"
        "  try: build a wheel of native==1 and tagged==1 on a Debian 13 machine and require the file: ./wheels/….whl"
    )


@pytest.mark.parametrize(
    ("pinned", "later", "is_advised"), [("1.4", "1.5", True), ("1.4", "2.0", False), ("0.9", "0.10", False)]
)
def test_a_version_with_a_wheel_is_advised_only_within_its_series(bundle, require, folder, pinned, later, is_advised):
    source_package(folder / "index", "native", pinned, before=COMPILES)
    with zipfile.ZipFile(folder / f"index/native-{later}-py3-none-any.whl", "w") as wheel:
        wheel.writestr(f"native-{later}.dist-info/METADATA", f"Metadata-Version: 2.1\nName: native\nVersion: {later}\n")
    require(f"native=={pinned}")
    with pytest.raises(UserError) as caught:
        bundle()
    assert caught.value.hint.startswith(f"native=={later}," if is_advised else f"build a wheel of native=={pinned} ")
    assert ("can break the app" in caught.value.hint) != is_advised


def test_a_python_that_has_the_wheel_is_advised_first(bundle, require, folder):
    source_package(folder / "index", "native", before=COMPILES)
    for python in ("cp310", "cp311"):
        with zipfile.ZipFile(folder / f"index/native-1-{python}-{python}-manylinux_2_17_x86_64.whl", "w") as wheel:
            wheel.writestr("native-1.dist-info/METADATA", "Metadata-Version: 2.1\nName: native\nVersion: 1\n")
    require("native==1")
    with pytest.raises(UserError) as caught:
        bundle()
    assert caught.value.hint.startswith('set python = "3.11" in the app\'s table, which has wheels; or build a wheel')


def test_servers_that_the_site_has_itself_are_left_out(bundle: Build, require: Write, folder: Path) -> None:
    source_package(folder / "index", "uwsgi", before=COMPILES)
    source_package(folder / "index", "plain")
    require("uwsgi==1", "plain==1")
    said: list[str] = []
    assert bundle(say=said.append).requirements == ("plain==1",)
    assert "web: uwsgi is left out: colonnade runs the app with its own server" in said
