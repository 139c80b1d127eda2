"""Every program starts from its archive alone, and a change of one module restarts only the daemons that import it."""

from __future__ import annotations

import ast
import getpass
import grp
import io
import os
import re
import subprocess
import sys
from zipfile import ZipFile

import pytest

from colonnade.apply.plan import make_plan
from colonnade.components.shared import programs
from colonnade.model.plan import PREPARE, RETIRE
from colonnade.model.resources import ARCHIVES
from colonnade.model.sources import ROOT, source_files
from colonnade.onhost.lib.archives import COMPILED
from colonnade.onhost.steps.apply import remove_files, write_files
from tests.apply.world import applied, read
from tests.sites import design_of, designed, example

FOLDER = ROOT / "colonnade/onhost/programs"
WITH_MAIN = [
    f"{path.parent.name}.{path.stem}" for path in sorted(FOLDER.glob("*/*.py")) if "\ndef main(" in path.read_text()
]


@pytest.mark.parametrize("program", WITH_MAIN)
def test_a_program_loads_from_its_archive_and_outlives_it(program, tmp_path):
    archive, launcher = programs.python_program("/launcher", program)
    (tmp_path / "code.zip").write_bytes(archive.data)
    options = launcher.content.split()[1]
    # Without the call of `main`. The tests' libraries stand in for Debian's, and the checkout is out of reach.
    text = launcher.content.replace(archive.path, str(tmp_path / "code.zip")).rpartition("sys.exit(")[0]
    outside = "[name for name, own in sys.modules.items() if 'colonnade.' in name and 'code.zip' not in own.__file__]"
    done = subprocess.run([sys.executable, options, "-c", f"{text}print({outside})"], capture_output=True, text=True)
    assert (done.stdout, done.stderr) == ("[]\n", "")
    with ZipFile(io.BytesIO(archive.data)) as files:
        for name in (name for name in files.namelist() if name.endswith(".py")):
            functions = (node for node in ast.walk(ast.parse(files.read(name))) if isinstance(node, ast.FunctionDef))
            late = re.search(r"from colonnade\b|\bread_sql\(__name__", "".join(map(ast.unparse, functions)))
            assert not late, f"{name} needs its archive after the start"


def test_an_applied_program_starts_without_compiling_and_its_copy_goes_with_it(tmp_path, monkeypatch):
    monkeypatch.setattr("colonnade.onhost.steps.apply.run", lambda command: None)
    archive, launcher = programs.python_program("/launcher", "patroni.heal")
    path, manifest = str(tmp_path / "code.zip"), {"files": {}, "programs": {}}
    owner = {"owner": getpass.getuser(), "group": grp.getgrgid(os.getgid()).gr_name, "mode": "644"}
    file = {"path": path, "content": archive.content, "base64": True, "check": None, **owner}
    watch = "import sys; sys.addaudithook(lambda event, words: event == 'compile' and print(words[1]))\n"
    text = watch + launcher.content.replace(archive.path, path).rpartition("sys.exit(")[0]

    def start():
        return subprocess.check_output([sys.executable, "-I", "-c", text], text=True)

    write_files({"op": "files", "component": "base", "files": [file]}, manifest)
    assert "code.zip" not in start()
    (tmp_path / f"code.zip{COMPILED}").write_bytes(b"")
    assert "code.zip/colonnade/onhost/programs/patroni/heal.py" in start()
    remove_files({"op": "remove", "paths": [path]}, manifest)
    assert list(tmp_path.iterdir()) == []


def test_a_release_that_changes_one_program_restarts_that_daemon_alone(monkeypatch):
    actual = read(applied("trio")[0])

    def changed(module):
        return {path: text + "\nNEW = 1\n" * path.endswith("/heal.py") for path, text in source_files(module).items()}

    monkeypatch.setattr(programs, "source_files", changed)
    programs.python_program.cache_clear()
    try:
        plan = make_plan(design_of(example("trio")), actual)
    finally:
        programs.python_program.cache_clear()
    changes = [
        (change.component, change.action, re.sub("-[0-9a-f]{16}", "", change.target))
        for change in plan.changes
        if change.server == "a"
    ]
    assert sorted(changes) == sorted(
        [
            (PREPARE, "add", f"{ARCHIVES}/heal.zip"),
            ("patroni", "change", "/etc/colonnade/patroni/heal"),
            ("patroni", "restart", "colonnade-heal.service"),
            (RETIRE, "remove", f"{ARCHIVES}/heal.zip"),
        ]
    )


@pytest.mark.parametrize(
    ("path", "mode", "phase"),
    [
        ("/etc/colonnade/valkey/settings", "644", RETIRE),
        ("/etc/colonnade/patroni/kv", "755", RETIRE),
        ("/etc/colonnade/wal-position/position.sql", "644", RETIRE),
        ("/etc/colonnade/patroni/conf.d/old.yml", "644", PREPARE),
    ],
)
def test_what_an_older_program_reads_stays_until_that_program_is_replaced(path, mode, phase):
    world, _ = applied("trio")
    world["a"].files[path] = ("", "root", "root", mode)
    world["a"].manifest["files"][path] = {"component": "base"}
    (change,) = make_plan(designed("trio"), read(world)).changes
    assert (change.component, change.action, change.target) == (phase, "remove", path)
