"""`.colonnadeignore` means what its lines would mean in `.gitignore`."""

from __future__ import annotations

import random
import subprocess
from pathlib import Path

import pytest

from colonnade.build.ignore import ALWAYS, ignored, parse
from colonnade.build.source_tree import read_source
from colonnade.errors import UserError


@pytest.mark.parametrize(
    ("line", "path", "is_folder", "stays"),
    [
        ("*.log", "a.log", False, True),
        ("*.log", "deep/down/a.log", False, True),
        ("*.log", "a.logs", False, False),
        ("/notes", "notes", False, True),
        ("/notes", "deep/notes", False, False),
        ("docs/*.md", "docs/a.md", False, True),
        ("docs/*.md", "x/docs/a.md", False, False),
        ("build/", "build", True, True),
        ("build/", "x/build", True, True),
        ("build/", "build", False, False),
        ("**/cache", "x/y/cache", True, True),
        ("**/tests/data", "x/tests/data", True, True),
        ("/*.json", "package.json", False, True),
        ("/*.json", "app/fixtures/data.json", False, False),
        ("# *.py", "a.py", False, False),
        ("", "a.py", False, False),
    ],
)
def test_pattern(line: str, path: str, is_folder: bool, stays: bool) -> None:
    assert ignored(parse([line]), path, is_folder) is stays


def test_last_match_decides() -> None:
    rules = parse(["*.toml", "!keep.toml"])
    assert ignored(rules, "other.toml", False)
    assert not ignored(rules, "keep.toml", False)


@pytest.mark.parametrize("path", ["colonnade.toml", "colonnade.staging.toml", ".git"])
def test_always_at_home(path: str) -> None:
    assert ignored(parse(ALWAYS), path, False)


@pytest.mark.parametrize("path", ["pyproject.toml", "x/colonnade.toml", ".gitignore", "shop/git"])
def test_never_at_home_unless_asked(path: str) -> None:
    assert not ignored(parse(ALWAYS), path, False)


FILES = (
    *("app.py", "package.json", "src/a.py", "src/node_modules/a.js", "docs/a.md", "docs/x/b.md", "data/big.csv"),
    *("data/cities.csv", "a/tests/data/x", "a/b.txt", "a/b/c.py", "build/x", "x/build/y", "tmp/keep.txt", "tmp/other"),
)
LINES = (
    *("*", "!*/", "!*.py", "/*", "!/src/", "!/app.py", "*.json", "/*.json", "docs/*.md", "**/tests/data", "data/*"),
    *("!data/cities.csv", "build/", "/build/", "tmp/**", "!tmp/keep.txt", "a/**/c.py", "!a/", "node_modules/"),
)


@pytest.mark.parametrize("seed", range(20))
def test_git_ignores_the_same(tmp_path: Path, seed: int) -> None:
    lines = random.Random(seed).sample(LINES, 3)
    subprocess.run(["git", "init", "-q", str(tmp_path)], check=True)
    (tmp_path / ".gitignore").write_text("\n".join(lines))
    asked = subprocess.run(
        ["git", "check-ignore", "--no-index", "--stdin"],
        cwd=tmp_path, input="\n".join(FILES), capture_output=True, text=True,
    )  # fmt: skip
    rules = parse(lines)

    def is_out(path: str) -> bool:
        """Who walks the tree does not enter an ignored folder."""
        folders = [str(folder) for folder in Path(path).parents if folder.name]
        return any(ignored(rules, folder, True) for folder in folders) or ignored(rules, path, False)

    assert [path for path in FILES if is_out(path)] == asked.stdout.split(), lines


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_the_first_line_counts_however_the_file_was_saved(tmp_path: Path, encoding: str) -> None:
    (tmp_path / ".colonnadeignore").write_bytes("orders.csv\r\nnotes".encode(encoding))
    for name in ("orders.csv", "notes", "app.py"):
        (tmp_path / name).touch()
    assert [member.name for member in read_source(tmp_path).members] == ["app.py"]


def test_a_pattern_that_only_looks_right_is_refused(tmp_path: Path) -> None:
    (tmp_path / ".colonnadeignore").write_text("# data\u00a0\norders.csv\u00a0\n", encoding="utf-8")
    with pytest.raises(UserError, match=r"colonnadeignore:2:11: the pattern has a no-break space"):
        read_source(tmp_path)


def test_a_loop_of_links_is_named_unless_it_is_ignored(tmp_path: Path) -> None:
    (tmp_path / "loop").symlink_to("loop")
    with pytest.raises(UserError, match="loop: a loop of links"):
        read_source(tmp_path)
    (tmp_path / ".colonnadeignore").write_text("loop")
    assert read_source(tmp_path).members == ()
