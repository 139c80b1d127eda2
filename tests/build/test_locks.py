"""Lock files as their tools write them, shortened, and what of them a release gets."""

from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.build.requirements import find
from colonnade.errors import UserError
from tests.build.conftest import Write

PROJECT = '[project]\nname = "shop"\nversion = "1"\nrequires-python = ">=3.11"\ndependencies = ["flask[async]>=3"]\n'
POETRY_PROJECT = """
[tool.poetry]
name = "shop"
version = "1"
description = ""
authors = []
package-mode = false
[tool.poetry.dependencies]
python = "^3.11"
flask = {extras = ["async"], version = "^3.0"}
[tool.poetry.group.dev.dependencies]
pytest = "*"
"""
POETRY = """
[[package]]
name = "asgiref"
version = "3.8.1"
python-versions = ">=3.8"
files = [{file = "asgiref-3.8.1-py3-none-any.whl", hash = "sha256:aa"}]

[[package]]
name = "colorama"
version = "0.4.6"
python-versions = ">=2.7"
files = []

[[package]]
name = "flask"
version = "3.0.3"
python-versions = ">=3.8"
files = [{file = "flask-3.0.3-py3-none-any.whl", hash = "sha256:bb"}]
[package.dependencies]
asgiref = {version = ">=3.2", optional = true, markers = "extra == \\"async\\""}
colorama = {version = "*", markers = "platform_system == \\"Windows\\""}
Werkzeug = ">=3.0.0"
[package.extras]
async = ["asgiref (>=3.2)"]

[[package]]
name = "pytest"
version = "8.0.0"
python-versions = ">=3.8"
files = []

[[package]]
name = "werkzeug"
version = "3.0.4"
python-versions = ">=3.8"
files = []
[package.source]
type = "git"
url = "https://git.example/werkzeug"
reference = "main"
resolved_reference = "0a1b"

[metadata]
lock-version = "2.0"
python-versions = "^3.11"
"""
PDM = """
[[package]]
name = "asgiref"
version = "3.8.1"
requires_python = ">=3.8"
groups = ["default"]
files = [{file = "asgiref-3.8.1-py3-none-any.whl", hash = "sha256:aa"}]

[[package]]
name = "flask"
version = "3.0.3"
requires_python = ">=3.8"
groups = ["default"]
dependencies = ["Werkzeug>=3.0.0", "colorama; platform_system == \\"Windows\\""]
files = [{file = "flask-3.0.3-py3-none-any.whl", hash = "sha256:bb"}]

[[package]]
name = "flask"
version = "3.0.3"
extras = ["async"]
requires_python = ">=3.8"
groups = ["default"]
dependencies = ["asgiref>=3.2", "flask==3.0.3"]
files = [{file = "flask-3.0.3-py3-none-any.whl", hash = "sha256:bb"}]

[[package]]
name = "pytest"
version = "8.0.0"
groups = ["dev"]
files = []

[[package]]
name = "werkzeug"
version = "3.0.4"
requires_python = ">=3.8"
git = "https://git.example/werkzeug"
revision = "0a1b"
groups = ["default"]
"""
PYLOCK = """
lock-version = "1.0"
created-by = "test"

[[packages]]
name = "colorama"
version = "0.4.6"
marker = "sys_platform == 'win32'"
wheels = [{ url = "https://x/colorama-0.4.6-py2.py3-none-any.whl", hashes = { sha256 = "cc" } }]

[[packages]]
name = "flask"
version = "3.0.3"
wheels = [{ url = "https://x/flask-3.0.3-py3-none-any.whl", hashes = { sha256 = "bb" } }]
"""
SAME = (
    "asgiref==3.8.1 --hash=sha256:aa",
    "flask==3.0.3 --hash=sha256:bb",
    "werkzeug @ git+https://git.example/werkzeug@0a1b",
)


@pytest.mark.parametrize(
    ("project", "name", "lock", "lines"),
    [
        (POETRY_PROJECT, "poetry.lock", POETRY, SAME),
        (PROJECT, "poetry.lock", POETRY, SAME),
        (PROJECT, "pdm.lock", PDM, SAME),
        (PROJECT, "pylock.toml", PYLOCK, ("flask==3.0.3 --hash=sha256:bb",)),
    ],
    ids=["poetry", "poetry with [project]", "pdm", "pylock"],
)
def test_a_release_gets_what_the_project_leads_to(
    folder: Path, write: Write, project: str, name: str, lock: str, lines: tuple[str, ...]
) -> None:
    """No tools of developers, nothing for other systems; the lock comes before requirements.txt."""
    write("pyproject.toml", project)
    write("requirements.txt", "something-else\n")
    write(name, lock)
    required = find(folder, folder.parent / "cache", "3.13")
    assert (required.origin, required.lines) == (name, lines)


@pytest.mark.parametrize(
    ("name", "lock"),
    [
        ("poetry.lock", POETRY.replace('platform_system == \\"Windows\\"', 'python_version < \\"3.14\\"')),
        ("pylock.toml", PYLOCK.replace("sys_platform == 'win32'", "python_version < '3.14'")),
    ],
)
def test_servers_with_another_python_get_what_the_lock_has_for_it(
    folder: Path, write: Write, name: str, lock: str
) -> None:
    write("pyproject.toml", PROJECT)
    write(name, lock)
    names = {python: find(folder, folder.parent / "cache", python).names for python in ("3.13", "3.14")}
    assert names["3.13"] - names["3.14"] == {"colorama"}


@pytest.mark.parametrize(
    ("requires", "problem"),
    [("httpx>=0.27", "httpx>=0.27, and the lock does not have it"), ("flask>=4", "flask>=4, and the lock has 3.0.3")],
)
@pytest.mark.parametrize(
    ("name", "lock", "renew"), [("poetry.lock", POETRY, "poetry lock"), ("pdm.lock", PDM, "pdm lock")]
)
def test_a_lock_that_is_out_of_date(
    folder: Path, write: Write, requires: str, problem: str, name: str, lock: str, renew: str
) -> None:
    write("pyproject.toml", PROJECT.replace("flask[async]>=3", requires))
    write(name, lock)
    with pytest.raises(UserError) as caught:
        find(folder, folder.parent / "cache", "3.13")
    assert str(caught.value) == (f"{folder}/{name}: out of date: pyproject.toml requires {problem}\n  try: {renew}")


@pytest.mark.parametrize(("python", "included"), [("3.13", True), ("3.14", False)])
@pytest.mark.parametrize(
    ("name", "lock", "everywhere"),
    [
        ("poetry.lock", POETRY, 'python-versions = ">=3.8"\nfiles = [{file = "asgiref'),
        ("pdm.lock", PDM, 'requires_python = ">=3.8"\ngroups = ["default"]\nfiles = [{file = "asgiref'),
        ("pylock.toml", PYLOCK, "marker = \"sys_platform == 'win32'\""),
    ],
)
def test_packages_for_another_python_are_left_out(
    folder: Path, write: Write, python: str, included: bool, name: str, lock: str, everywhere: str
) -> None:
    """One package of the lock is for Python before 3.14. The cache of one Python is not taken for another."""
    only = everywhere.replace(">=3.8", "<3.14").replace("sys_platform == 'win32'", "python_version < '3.14'")
    assert everywhere in lock
    write("pyproject.toml", PROJECT)
    write(name, lock.replace(everywhere, only))
    find(folder, folder.parent / "cache", "3.13")
    lines = find(folder, folder.parent / "cache", python).lines
    assert any(line.startswith(("asgiref", "colorama")) for line in lines) is included


UV_LOCK = """
version = 1
revision = 3
requires-python = ">=3.11"

[manifest]
members = ["lib", "web"]

[[package]]
name = "lib"
version = "1"
source = { directory = "libs/lib" }

[[package]]
name = "web"
version = "1"
source = { virtual = "services/web" }
dependencies = [{ name = "lib" }]

[package.metadata]
requires-dist = [{ name = "lib", directory = "libs/lib" }]
"""


@pytest.fixture
def workspace(folder: Path, write: Write) -> Path:
    """A project below a folder of a monorepo; the lock stands above it."""
    write("pyproject.toml", '[tool.uv.workspace]\nmembers = ["services/*", "libs/*"]\n')
    web = PROJECT.replace('"shop"', '"web"').replace("flask[async]>=3", "lib")
    write("services/web/pyproject.toml", web + "[tool.uv.sources]\nlib = { workspace = true }\n")
    lib = PROJECT.replace('"shop"', '"lib"').replace('"flask[async]>=3"', "")
    write("libs/lib/pyproject.toml", lib)
    write("uv.lock", UV_LOCK)
    return folder / "services/web"


def test_a_member_of_a_workspace_has_the_lock_above_it(workspace: Path, folder: Path) -> None:
    required = find(workspace, folder.parent / "cache", "3.13")
    assert (required.origin, required.lines) == ("uv.lock", ("./libs/lib",))
    assert (required.folder, required.project) == (folder, workspace)


def test_an_index_for_single_packages_is_named(workspace: Path, folder: Path) -> None:
    """uv itself asks it only for packages of the lock's own project."""
    project = folder / "pyproject.toml"
    index = '[[tool.uv.index]]\nname = "{}"\nurl = "{}"\nexplicit = true\n'
    project.write_text(f"{project.read_text()}{index.format('cpu', 'https://wheels.example.com/cpu')}")
    required = find(workspace, folder.parent / "cache", "3.13")
    assert required.lines == ("--extra-index-url https://wheels.example.com/cpu", "./libs/lib")


def test_uv_lock_that_is_out_of_date(workspace: Path, folder: Path) -> None:
    project = workspace / "pyproject.toml"
    project.write_text(project.read_text().replace('["lib"]', '["lib", "httpx"]'))
    with pytest.raises(UserError, match=r"out of date: pyproject\.toml requires httpx, and the lock does not have it"):
        find(workspace, folder.parent / "cache", "3.13")
