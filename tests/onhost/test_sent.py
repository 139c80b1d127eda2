"""The agent as it travels: sources on standard input, run by a python3 that has nothing of ours."""

from __future__ import annotations

import ast
import json
import subprocess
from pathlib import Path
from time import monotonic, sleep
from types import SimpleNamespace
from typing import Any

import pytest

from colonnade.model.sources import ROOT, source_path
from colonnade.onhost.lib import files as lib_files
from colonnade.onhost.lib import manifest
from colonnade.onhost.steps import fault_undo as undoing
from colonnade.onhost.steps import lock, packages
from colonnade.onhost.steps.apply import carry_out
from colonnade.onhost.steps.content import read_revisions, read_texts
from colonnade.onhost.steps.fault import inject_fault
from colonnade.onhost.steps.probe import run_commands
from colonnade.remote import agent
from colonnade.remote.agent import COMMAND, payload, program
from colonnade.version import VERSION

PYTHON = Path("/usr/bin/python3")
MODULES = [
    f"colonnade.onhost.steps.{file.stem}" for file in sorted((ROOT / "colonnade/onhost/steps").glob("[a-z]*.py"))
]
pytestmark = pytest.mark.skipif(not PYTHON.exists(), reason="Debian's own python3 is not here")


def test_probes_answer_side_by_side_and_in_order() -> None:
    commands = ["sleep 0.2; echo slow", "echo quick; exit 3", "echo late; sleep 60", "printf 'zeile\\n'"]
    assert sent(run_commands, commands=commands, timeout=3) == [
        [0, "slow\n"],
        [3, "quick\n"],
        [124, "late\n"],
        [0, "zeile\n"],
    ]


def test_texts_of_files_come_back_and_missing_ones_are_null(tmp_path: Path) -> None:
    (tmp_path / "one").write_bytes("ü\n".encode() + b"\xff")
    paths = [str(tmp_path / "one"), str(tmp_path / "none"), str(tmp_path)]
    assert sent(read_texts, paths=paths) == dict(zip(paths, ["ü\n\ufffd", None, None], strict=True))


def test_texts_of_any_kind_travel_unharmed() -> None:
    """The request is one line, whatever is in it."""
    strange = "line\nline\r\n\"quotes\" 'and' \\ and \u2028"
    assert sent(read_texts, [strange]) == {strange: None}


def test_the_manifest_names_the_colonnade_that_wrote_it(tmp_path: Path) -> None:
    task = {"op": "task", "component": "t", "name": "t", "key": "t/t", "stamp": "", "command": "true", "within": 30}
    answers = []
    for request in (payload(carry_out, [task]), payload(read_revisions, str(tmp_path / "none"))):
        for path in (lib_files.LOCK, manifest.STATE, packages.POLICY):
            request = request.replace(path.encode(), bytes(tmp_path / Path(path).name))
        answers.append(run(request))
    assert answers[0]["ok"]
    assert answers[1]["answer"] == {"secrets": None, "manifest": {"version": 1, "written_by": VERSION}}


def test_arguments_are_not_in_a_command_line() -> None:
    assert b"s3cret" in payload(read_texts, ["s3cret"])
    assert "s3cret" not in COMMAND


@pytest.mark.parametrize("name", MODULES)
def test_each_module_is_sent_with_all_that_it_imports(name: str) -> None:
    modules = agent._modules(None, SimpleNamespace(__module__=name))
    request = {"module": "colonnade.onhost.lib.answers", "step": "Document", "arguments": {"loads": True}}
    assert name in modules
    assert run(program() + agent._line(request, modules, more=False)) == {"answer": {"loads": True}}


def without_docstrings(source: str) -> str:
    tree = ast.parse(source)
    for node in ast.walk(tree):
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
            node.value.value = ""
    return ast.dump(tree)


def test_sources_lose_only_comments_and_docstrings_on_their_way() -> None:
    for name in {name for step in MODULES for name in agent._modules(None, SimpleNamespace(__module__=step))}:
        source, original = agent._source(name), source_path(name).read_text()
        assert without_docstrings(source) == without_docstrings(original), name
        assert source.count("\n") == original.count("\n")


def test_the_lock_names_its_holder(tmp_path: Path) -> None:
    path = tmp_path / "site.lock"
    program = payload(lock.hold_lock, "ada@desk, apply", 0).replace(lock.PATH.encode(), bytes(path))
    first = subprocess.Popen(["sh", "-c", COMMAND], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert first.stdin and first.stdout
    first.stdin.write(program)
    first.stdin.flush()
    assert json.loads(first.stdout.readline()) == {"held": True, "holder": "ada@desk, apply", "previous": ""}
    second = program.replace(b"ada@desk", b"bob@desk")
    assert run(second) == {"held": False, "holder": "ada@desk, apply"}
    first.communicate()
    assert run(second) == {"held": True, "holder": "bob@desk, apply", "previous": "ada@desk, apply"}


def test_the_agent_ends_with_its_operators_connection(tmp_path: Path) -> None:
    """What waits for other servers would hold the lock against the next operator."""
    task = {"op": "task", "component": "t", "name": "t", "key": "t/t", "stamp": "", "command": "sleep 30", "within": 30}
    program = payload(carry_out, [{**task, "command": "true"}, task])
    for path in (lib_files.LOCK, manifest.STATE, packages.POLICY):
        program = program.replace(path.encode(), bytes(tmp_path / Path(path).name))
    process = subprocess.Popen(["sh", "-c", f"exec {COMMAND}"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert process.stdin and process.stdout
    process.stdin.write(program)
    process.stdin.flush()
    assert json.loads(process.stdout.readline())["ok"]
    process.stdout.close()
    process.wait(60)
    lib_files.exclusive(str(tmp_path / Path(lib_files.LOCK).name), 0).close()


def sent(step: Any, *args: Any, **kwargs: Any) -> Any:
    return run(payload(step, *args, **kwargs))["answer"]


def run(program: bytes) -> Any:
    done = subprocess.run(["sh", "-c", COMMAND], input=program, capture_output=True, timeout=60)
    assert done.returncode == 0, done.stderr.decode()
    return json.loads(done.stdout)


def test_a_fault_that_ends_the_connection_is_made_after_the_answer(tmp_path: Path) -> None:
    for tool in ("systemd-run", "systemctl"):
        (tmp_path / tool).write_text("#!/bin/sh\n")
        (tmp_path / tool).chmod(0o755)
    broken = tmp_path / "broken"
    request = {"name": "cut", "needs": "true", "undo": "true", "within": 5, "delay": 0.4}
    program = payload(inject_fault, **request, inject=f"cut -d ' ' -f 1 /proc/uptime >{broken}")
    program = program.replace(undoing.FOLDER.encode(), bytes(tmp_path / "faults"))
    path = {"PATH": f"{tmp_path}:/usr/bin:/bin"}
    done = subprocess.run(["sh", "-c", COMMAND], input=program, capture_output=True, timeout=60, env=path)
    now, answer = json.loads(done.stdout.splitlines()[-1])
    assert answer["made"], done.stderr
    assert answer["at"] > now
    deadline = monotonic() + 60
    while not (tmp_path / "faults" / "cut.json").exists():
        assert monotonic() < deadline
        sleep(0.02)
    assert float(broken.read_text()) > now
    assert json.loads((tmp_path / "faults" / "cut.json").read_text())["at"] >= answer["at"]
