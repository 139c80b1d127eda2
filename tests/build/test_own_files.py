"""colonnade's own files stay out of builds and releases, and the build context is the app's folder otherwise."""

from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.build import dockerignore
from colonnade.build.build_context import build_context
from colonnade.build.source_tree import read_source

OWN = (
    *(".colonnade/lab/id", "site/.colonnade/production/ca.pem", "colonnade.secrets.age"),
    *("site/shop.staging.secrets.age", ".colonnade.secrets.age.k3x_1a", "colonnade.secrets.age~"),
)


def project(root: Path, *names: str) -> Path:
    for name in names:
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(name)
    return root


def files(root: Path) -> list[str]:
    return sorted(str(path.relative_to(root)) for path in root.rglob("*") if not path.is_dir())


def test_no_rule_ships_them(tmp_path: Path) -> None:
    root = project(tmp_path, "app.py", *OWN)
    (root / ".colonnadeignore").write_text("!*\n/.colonnadeignore\n")
    assert [member.name for member in read_source(root).members] == ["app.py"]


@pytest.mark.parametrize("rules", ["", "!.colonnade\n!**/*.age\n", "*\n!**\n"])
def test_no_rule_puts_them_into_the_context(tmp_path: Path, rules: str) -> None:
    root = project(tmp_path / "shop", "app.py", *OWN)
    (root / ".dockerignore").write_text(rules)
    with build_context(root, "Dockerfile", tmp_path / "cache") as context:
        assert files(context) == [".dockerignore", "app.py"]
    assert not context.exists()


def test_the_cache_and_the_operators_key_may_be_in_the_project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    root = project(tmp_path, "app.py", "config/colonnade/key.txt", "cache/old")
    monkeypatch.setenv("XDG_CONFIG_HOME", str(root / "config"))
    with build_context(root, "Dockerfile", root / "cache") as context:
        assert files(context) == ["app.py"]


def test_the_context_keeps_modes_links_and_empty_folders(tmp_path: Path) -> None:
    root = project(tmp_path / "shop", "bin/start")
    (root / "bin/start").chmod(0o751)
    (root / "log").mkdir(mode=0o710)
    (root / "outside").symlink_to("/etc")
    with build_context(root, "Dockerfile", tmp_path / "cache") as context:
        assert [(context / name).stat().st_mode & 0o777 for name in ("bin/start", "log")] == [0o751, 0o710]
        assert (context / "outside").readlink() == Path("/etc")


def test_the_engine_gets_a_clean_ignore_file_and_the_project_keeps_its_own(tmp_path: Path) -> None:
    root, saved = project(tmp_path / "shop", "data/big", "app.py"), "data\r\n.*\r\n".encode("utf-16")
    (root / ".dockerignore").write_bytes(saved)
    with build_context(root, "Dockerfile", tmp_path / "cache") as context:
        assert files(context) == [".dockerignore", "app.py"]
        assert (context / ".dockerignore").read_bytes() == b"data\n.*\n"
    assert (root / ".dockerignore").read_bytes() == saved


def test_what_another_ignore_file_keeps_is_left_to_the_engine(tmp_path: Path) -> None:
    root = project(tmp_path / "shop", "data/big", "Dockerfile.dockerignore")
    (root / ".dockerignore").write_text("data\n")
    with build_context(root, "Dockerfile", tmp_path / "cache") as context:
        assert "data/big" in files(context)


@pytest.mark.parametrize(
    ("rules", "path", "is_excluded"),
    [
        ("/node_modules/", "node_modules", True),
        ("node_modules", "web/node_modules", False),
        ("**/node_modules", "web/node_modules", True),
        ("./data\n!README.md", "data", True),
        ("/log/*\n!/log/.keep", "log", False),
        ("/log/*\n!/log/.keep", "log/.keep", False),
        ("/log/*\n!/log/.keep", "log/old", True),
        ("data/**", "data", False),
        ("*\n!src/app", "src", False),
        ("*\n!src/app", "src/app/a.py", False),
        ("*\n!src/app", "src/test", True),
        ("data\n!**/*.md", "data", False),
        ("!data/a\ndata", "data", True),
        ("[!a]*", "b", False),
        ("# data", "# data", False),
        (".", "data", False),
    ],
)
def test_only_what_is_certainly_excluded_is_left_out(rules: str, path: str, is_excluded: bool) -> None:
    assert dockerignore.excludes_all(dockerignore.parse(rules), tuple(path.split("/"))) is is_excluded
