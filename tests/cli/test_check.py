"""`check` finds what would fail a deploy, without a server and without running the app."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from colonnade.build.source_tree import read_source
from colonnade.cli.check import check
from colonnade.errors import UserError
from tests.build.source_packages import COMPILES, source_package

SPEC = """name = "shop"
domain = "shop.example.com"
vip = "10.0.0.10"

[servers]
all = { a = "10.0.0.11", b = "10.0.0.12", c = "10.0.0.13" }

[apps.web]
path = "shop"
asgi = "shop:app"
"""
LOCAL = "--no-index\n--find-links ./index\n"


@pytest.fixture
def spec(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for name in ("XDG_CONFIG_HOME", "XDG_CACHE_HOME"):
        monkeypatch.setenv(name, str(tmp_path / name))
    (tmp_path / "shop/index").mkdir(parents=True)
    (tmp_path / "shop/shop.py").write_text("app = None\nraise SystemExit('imported')\n")
    path = tmp_path / "colonnade.toml"
    path.write_text(SPEC)
    return path


def require(spec: Path, text: str) -> None:
    """As a command the app needs no server from an index."""
    spec.write_text(SPEC.replace('asgi = "shop:app"', 'command = "./serve"'))
    (spec.parent / "shop/serve").touch(0o755)
    (spec.parent / "shop/requirements.txt").write_text(text)


def refused(spec: Path) -> str:
    with pytest.raises(UserError) as caught:
        check(spec)
    return "\n".join(str(caught.value).splitlines()[:2])


def test_an_app_is_checked_and_not_imported(spec: Path, capsys: pytest.CaptureFixture[str]) -> None:
    check(spec)
    assert capsys.readouterr().out.endswith("shop: the spec is valid; 3 servers\n")


def test_a_module_that_is_not_there(spec: Path) -> None:
    spec.write_text(SPEC.replace("shop:app", "store.main:app"))
    assert refused(spec).startswith('apps.web.asgi: "store.main:app" names no module: ')


def test_a_requirement_that_does_not_exist(spec: Path) -> None:
    require(spec, f"{LOCAL}shoplib==1\n")
    assert refused(spec).endswith(
        "shop/requirements.txt: there is no package shoplib\n"
        "  try: correct the name, or name the index or folder of wheels that has it"
    )


@pytest.mark.slow
def test_a_package_that_needs_a_compiler(spec: Path) -> None:
    source_package(spec.parent / "shop/index", "native", before=COMPILES)
    require(spec, f"{LOCAL}native==1\n")
    assert "native==1 needs a compiler, and has no wheel for Python 3.13 on x86_64" in refused(spec)


@pytest.mark.slow
def test_an_index_that_does_not_answer_is_a_warning(spec: Path, capsys: pytest.CaptureFixture[str]) -> None:
    require(spec, "--index-url http://127.0.0.1:9/simple\nflask==3.1.3\n")
    check(spec)
    warning = "warning: web: its packages are unchecked, because the package index cannot be reached\n"
    assert warning in capsys.readouterr().err


@pytest.mark.slow
def test_a_second_check_asks_no_index(spec: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    source_package(spec.parent / "shop/index", "plain")
    require(spec, f"{LOCAL}plain==1\n")
    check(spec)
    monkeypatch.setattr("colonnade.build.uv._binary", lambda: "/there/is/no/uv")
    check(spec)


@pytest.mark.slow
def test_a_module_of_a_required_package(spec: Path) -> None:
    source_package(spec.parent / "shop/index", "plain")
    source_package(spec.parent / "shop/index", "granian")
    source_package(spec.parent / "shop/index", "uvloop")
    require(spec, f"{LOCAL}plain==1\ngranian\nuvloop\n")
    spec.write_text(SPEC.replace("shop:app", "plain:x"))
    check(spec)


def test_imports_without_any_requirements(spec: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (spec.parent / "shop/models.py").touch()
    (spec.parent / "shop/shop.py").write_text("import os, models\nfrom flask.app import Flask\napp = Flask()\n")
    check(spec)
    assert "warning: web: shop.py imports flask, and there are no requirements\n" in capsys.readouterr().err


def test_a_package_that_only_a_group_has_is_refused(spec: Path) -> None:
    (spec.parent / "shop/shop.py").write_text("import flask\napp = flask.Flask()\n")
    (spec.parent / "shop/pyproject.toml").write_text('dependency-groups = { dev = ["ruff"], run = ["Flask>=3"] }')
    with pytest.raises(UserError, match=r"flask is only in \[dependency-groups\] run"):
        check(spec)


@pytest.mark.parametrize(("required", "warns"), [(">=3.15", True), (">=3.13.1", False)])
def test_another_python_is_named(spec: Path, capsys: pytest.CaptureFixture[str], required: str, warns: bool) -> None:
    (spec.parent / "shop/pyproject.toml").write_text(f'project.requires-python = "{required}"')
    check(spec)
    assert (f"requires Python {required}, and the servers have 3.13" in capsys.readouterr().err) == warns


def test_files_that_would_stay_on_one_server_are_named(spec: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (spec.parent / "shop/shop.py").write_text("app = None\nUPLOAD_FOLDER = 'photos'\n")
    (spec.parent / "shop/instance").mkdir()
    (spec.parent / "shop/instance/shop.db").write_bytes(b"SQLite format 3\0")
    check(spec)
    errors = capsys.readouterr().err
    assert 'to share them: uploads = "photos"' in errors
    assert "note: web: instance/shop.db is not shipped" in errors
    spec.write_text(f'{SPEC}uploads = "photos"\n')
    check(spec)
    assert "to share them" not in capsys.readouterr().err


@pytest.mark.parametrize(
    ("rules", "named"),
    [("", "search.db"), ("!search.db", "data/shop.db"), ("search.db", "data/shop.db"), ("!search.db\ndata/", None)],
)
def test_a_database_is_named_until_a_rule_decides_on_it(spec, capsys, rules, named):
    (spec.parent / "shop/shop.py").write_text("app = None\n")
    (spec.parent / "shop/data").mkdir()
    for name in ("search.db", "data/shop.db"):
        (spec.parent / "shop" / name).write_bytes(b"SQLite format 3\0")
    (spec.parent / "shop/.colonnadeignore").write_text(rules)
    check(spec)
    advice = re.findall(r"(\S+) is not shipped. If the app only reads it, add !(\S+) ", capsys.readouterr().err)
    assert advice == ([(named, named)] if named else [])
    assert ("search.db" in [member.name for member in read_source(spec.parent / "shop").members]) == ("!" in rules)


def test_a_database_in_the_folder_of_uploads_is_refused(spec: Path, capsys: pytest.CaptureFixture[str]) -> None:
    uploads = f'{SPEC}uploads = "media"\n'
    (spec.parent / "shop/shop.py").write_text("app = None\nURL = 'sqlite:///media/app.db'\n")
    spec.write_text(uploads)
    check(spec)
    assert "warning: web: sqlite:///media/app.db loses changes" in capsys.readouterr().err
    spec.write_text(f'{uploads}env = {{ DB = "sqlite+aiosqlite:///./media/app.db?timeout=9" }}\n')
    assert "sqlite+aiosqlite:///./media/app.db is a SQLite database" in refused(spec)
    spec.write_text(uploads)
    (spec.parent / "shop/media/old").mkdir(parents=True)
    (spec.parent / "shop/media/old/app.db").write_bytes(b"SQLite format 3\0")
    assert "old/app.db is a SQLite database" in refused(spec)
