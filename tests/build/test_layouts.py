"""Projects as people lay them out: what the servers get of them is what Python imports there."""

from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.build.bundle import Bundle
from tests.build.conftest import Build, Write
from tests.build.source_packages import PROJECT

BACKEND = """
import os, zipfile
def build_editable(folder, settings=None, metadata=None):
    with zipfile.ZipFile(os.path.join(folder, "shop-2-py3-none-any.whl"), "w") as wheel:
        wheel.writestr("shop.pth", os.path.join(os.getcwd(), "src"))
        wheel.writestr("shop-2.dist-info/METADATA", "Metadata-Version: 2.1\\nName: shop\\nVersion: 2\\n")
        wheel.writestr("shop-2.dist-info/WHEEL", "Wheel-Version: 1.0\\nRoot-Is-Purelib: true\\nTag: py3-none-any\\n")
        wheel.writestr("shop-2.dist-info/entry_points.txt", "[console_scripts]\\nshop-admin = store.cli:main\\n")
        wheel.writestr("shop-2.dist-info/RECORD", "")
    return "shop-2-py3-none-any.whl"
"""


def names(bundle: Bundle, kind: str) -> set[str]:
    return {member.name for layer in bundle.of(kind) for member in layer.members}


@pytest.fixture
def package(write: Write) -> None:
    """A project with its modules below src/ and a build backend of its own, which needs no index."""
    write("pyproject.toml", f'{PROJECT}[project]\nname = "shop"\nversion = "2"\nrequires-python = ">=3.13"\n')
    write("backend.py", BACKEND)
    write("src/store/main.py", "app = None\n")
    write("src/store/templates/home.html", "<p>")


def test_modules_below_src_are_importable_with_their_templates(bundle: Build, package: None) -> None:
    built = bundle(command="shop-admin serve")
    site = names(built, "site")
    assert {"store/main.py", "store/templates/home.html", "bin/shop-admin", "shop-2.dist-info/METADATA"} <= site
    assert not [name for name in site if name.endswith((".pth", "direct_url.json", "RECORD"))]


def test_a_change_below_src_is_another_release_and_builds_nothing(bundle: Build, package: None, write: Write) -> None:
    first = bundle().release
    write("backend.py", "raise SystemExit('built again')")
    write("src/store/main.py", "app = 1\n")
    assert bundle().release != first


def test_a_project_that_cannot_be_installed_is_shipped_as_its_folder(bundle: Build, write: Write) -> None:
    write("pyproject.toml", f'{PROJECT}[project]\nname = "shop"\nversion = "2"\n')
    write("backend.py", "raise ValueError('no package found')")
    said: list[str] = []
    built = bundle(say=said.append)
    assert "shop/main.py" in names(built, "app")
    assert said == [
        "web: the project is not installed as a package, since that fails here: ValueError: no package found"
    ]


def test_requirements_above_the_folder_of_the_app(bundle: Build, folder: Path, write: Write) -> None:
    (folder.parent / "colonnade.toml").touch()
    (folder.parent / "requirements.txt").write_text("--no-index\nthere-is-no-such-package\n")
    with pytest.raises(Exception, match="there-is-no-such-package"):
        bundle()
