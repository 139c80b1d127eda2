"""Everything but labs, drills' load and what runs on servers works on any Unix: an operator may have a Mac."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
LINUX = ("src/colonnade/lab/", "src/colonnade/onhost/", "src/colonnade/drill/load/")
ON_SERVERS = ("src/colonnade/components/", "src/colonnade/drill/fault/")
"""They hold commands and programs for servers."""
# Imports of the modules of the standard library that offer more on Linux than on a Mac.
VARYING = re.compile(
    r"(?m)^ *(?:import|from) (?:errno|fcntl|mmap|os|resource|select|selectors|signal|socket|syslog|termios|time)\b"
)


def linux_only(*paths: Path) -> list[str]:
    """The files that use what the standard library has on Linux alone, as its type stubs say."""
    # Each file by itself: with the types of all that it imports, mypy takes five times as long.
    alone = ("--config-file=", "--no-site-packages", "--follow-imports=skip", "--explicit-package-bases")
    words = (sys.executable, "-m", "mypy", "--platform=darwin", f"--cache-dir={ROOT}/.mypy_cache/darwin", *alone)
    done = subprocess.run((*words, *paths), cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode in (0, 1), done.stdout + done.stderr
    return [line.partition(":")[0] for line in done.stdout.splitlines() if line.endswith("[attr-defined]")]


@pytest.mark.slow
def test_no_call_that_only_linux_has(tmp_path: Path) -> None:
    """But the one in a module that shows that such calls are found."""
    module = tmp_path / "for_linux.py"
    module.write_text("import os\n\nos.sched_setaffinity(0, [1])\n")
    sources = [
        path
        for path in (ROOT / "src").rglob("*.py")
        if not path.relative_to(ROOT).as_posix().startswith(LINUX)
        and path.parent.name != "programs"
        and VARYING.search(path.read_text())
    ]
    assert [Path(path).name for path in linux_only(*sources, module)] == [module.name]


def test_no_file_that_only_linux_has() -> None:
    reading = re.compile(r"""(?:open|Path)\(f?["'](?:/proc|/sys|/run|/etc/os-release)\b""")
    sources = (path for path in (ROOT / "src").rglob("*.py"))
    names = {path.relative_to(ROOT).as_posix() for path in sources if reading.search(path.read_text())}
    assert [name for name in sorted(names) if not name.startswith((*LINUX, *ON_SERVERS))] == []


@pytest.mark.slow
def test_commands_that_need_no_lab_import_nothing_of_it() -> None:
    program = """
import sys
from colonnade.model.verbs import VERBS
from colonnade.cli.main import build
build({verb: target for verb, target in VERBS.items() if verb not in ("lab", "drill")})
print(*sys.modules)
"""
    modules = subprocess.check_output((sys.executable, "-c", program), text=True).split()
    assert "colonnade.operations.apply" in modules
    assert [name for name in modules if name.startswith(("colonnade.lab", "colonnade.drill.load"))] == []


def test_a_possessive_repeat_has_an_atomic_group() -> None:
    """Debian 12's Python can go on from where the last round of `(?:…)*+` has failed. With `(?>…)*+` it goes back."""
    wrong = re.compile(r"\((?!\?>)(?:[^()\n]|\([^()\n]*\))+\)[*+?]\+")
    assert wrong.search(r"(?:\s|(?!a).)*+") and not wrong.search(r"(?>\s|(?!a).)*+")
    assert [path for path in (ROOT / "src").rglob("*.py") if wrong.search(path.read_text())] == []
