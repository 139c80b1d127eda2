"""App servers with two Pythons, as while a site moves to the next Debian: one release, packages for each."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.build.archive import Member
from colonnade.build.bundle import Bundle, build
from colonnade.build.layer import layer
from colonnade.build.wheels import Target
from colonnade.errors import UserError
from colonnade.model.app import App
from tests.build.conftest import Write
from tests.build.source_packages import source_package
from tests.operations.deploy.bench import Bench

OLD, NEW = Target("3.13", "x86_64"), Target("3.14", "x86_64")


def with_packages(bundle: Bundle, *pythons: str) -> Bundle:
    """As if the app imported something that differs by Python."""
    packages = (layer("site", [Member("built-for", python.encode())], python, "x86_64") for python in pythons)
    return replace(bundle, layers=(*bundle.layers, *packages))


def packages(bench: Bench, server: str) -> str:
    return (bench.world.machines[server].root / "current/site/built-for").read_text()


@pytest.fixture
def mixed(bench: Bench) -> Bench:
    """app2 has the next Debian."""
    bench.world.machines["app2"].python = "3.14"
    return bench


def test_a_release_has_packages_for_each_python(tmp_path: Path, folder: Path, write: Write, cache: Path) -> None:
    source_package(folder / "index", "plain")
    write("requirements.txt", "--no-index\n--find-links ./index\nplain==1\n")
    app, lines = App("web", folder, command="python -m shop.main"), list[str]()
    built = build(app, lines.append, (OLD, NEW), cache=cache)
    assert [(layer.python, layer.machine) for layer in built.of("site")] == [("3.13", "x86_64"), ("3.14", "x86_64")]
    assert len(built.of("app")) == 1
    assert built.requirements == ("plain==1",)
    assert lines == [
        "installing requirements.txt for Python 3.13 on x86_64",
        "trying to build plain from source",
        "installing requirements.txt for Python 3.14 on x86_64",
        "trying to build plain from source",
    ]
    assert build(app, lines.append, (OLD, NEW), cache=cache).release == built.release


def test_each_server_gets_those_for_its_python_and_goes_back_to_them(mixed: Bench) -> None:
    first = mixed.ship(with_packages(mixed.built(), "3.13", "3.14"))
    mixed.write(**{"main.py": "app = 2\n"})
    second = mixed.ship(with_packages(mixed.built(), "3.13", "3.14"))
    assert mixed.world.serving(second)
    assert mixed.rollback() == first
    assert mixed.world.serving(first)
    assert (packages(mixed, "app1"), packages(mixed, "app2")) == ("3.13", "3.14")


def test_a_release_without_packages_for_a_server_changes_nothing(mixed: Bench) -> None:
    first = mixed.deploy()
    mixed.write(**{"main.py": "app = 2\n"})
    with pytest.raises(UserError, match=r"has Python 3\.14 on x86_64, and the release was built for others") as caught:
        mixed.ship(with_packages(mixed.built(), "3.13"))
    assert caught.value.where == "app2"
    assert mixed.world.serving(first)
