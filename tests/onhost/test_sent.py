"""The agent as it travels: sources on standard input, run by a python3 that has nothing of ours."""

from __future__ import annotations

import ast
import json
import subprocess
from pathlib import Path
from time import monotonic, sleep
from typing import Any

import pytest

from colonnade.onhost import fault_undo as undoing
from colonnade.onhost import lock, manifest, packages
from colonnade.onhost import shared as host
from colonnade.remote.agent import COMMAND, MODULES, payload, program
from colonnade.version import VERSION

PYTHON = Path("/usr/bin/python3")
pytestmark = pytest.mark.skipif(not PYTHON.exists(), reason="Debian's own python3 is not here")


def test_probes_answer_side_by_side_and_in_order() -> None:
    commands = ["sleep 0.2; echo slow", "echo quick; exit 3", "echo late; sleep 60", "printf 'zeile\\n'"]
    assert sent("probe", commands=commands, timeout=3) == [
        [0, "slow\n"],
        [3, "quick\n"],
        [124, "late\n"],
        [0, "zeile\n"],
    ]


def test_texts_of_files_come_back_and_missing_ones_are_null(tmp_path: Path) -> None:
    (tmp_path / "one").write_bytes("ü\n".encode() + b"\xff")
    paths = [str(tmp_path / "one"), str(tmp_path / "none"), str(tmp_path)]
    assert sent("content", paths=paths) == dict(zip(paths, ["ü\n\ufffd", None, None], strict=True))


def test_texts_of_any_kind_travel_unharmed(tmp_path: Path) -> None:
    """The request is one line, whatever is in it."""
    strange = "line\nline\r\n\"quotes\" 'and' \\ and \u2028 and \0"
    assert sent("probe", commands=[], timeout=1, note=strange) == []


def test_the_manifest_names_the_colonnade_that_wrote_it(tmp_path: Path) -> None:
    task = {"op": "task", "component": "t", "name": "t", "key": "t/t", "stamp": "", "command": "true", "within": 30}
    requests = (("apply", {"steps": [task]}), ("revisions", {"path": str(tmp_path / "none")}))
    answers = []
    for verb, request in requests:
        program = payload(verb, request)
        for path in (host.LOCK, manifest.STATE, packages.POLICY):
            program = program.replace(path.encode(), bytes(tmp_path / Path(path).name))
        answers.append(run(program))
    assert answers[0]["ok"]
    assert answers[1] == {"secrets": None, "manifest": {"version": 1, "written_by": VERSION}}


@pytest.mark.parametrize("verb", MODULES)
def test_no_verb_names_its_request_in_a_command_line(verb: str) -> None:
    assert b"s3cret" in payload(verb, {"text": "s3cret"})
    assert "s3cret" not in COMMAND


def without_docstrings(source: str) -> str:
    tree = ast.parse(source)
    for node in ast.walk(tree):
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
            node.value.value = ""
    return ast.dump(tree)


def test_sources_lose_only_comments_and_docstrings_on_their_way() -> None:
    sources = dict(
        module for verb in MODULES for module in json.loads(payload(verb, {}).removeprefix(program()))["modules"]
    )
    for name, source in sources.items():
        original = Path(host.__file__).with_stem(name).read_text()
        assert without_docstrings(source) == without_docstrings(original), name
        assert source.count("\n") == original.count("\n")


def test_the_lock_names_its_holder(tmp_path: Path) -> None:
    path = tmp_path / "site.lock"
    program = payload("lock", {"holder": "ada@desk, apply", "wait": 0}).replace(lock.PATH.encode(), bytes(path))
    first = subprocess.Popen(["sh", "-c", COMMAND], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert first.stdin and first.stdout
    first.stdin.write(program)
    first.stdin.flush()
    assert json.loads(first.stdout.readline()) == {"held": True, "holder": "ada@desk, apply"}
    second = program.replace(b"ada@desk", b"bob@desk")
    assert run(second) == {"held": False, "holder": "ada@desk, apply"}
    first.communicate()
    assert run(second) == {"held": True, "holder": "bob@desk, apply"}


def test_the_agent_ends_with_its_operators_connection(tmp_path: Path) -> None:
    """What waits for other servers would hold the lock against the next operator."""
    task = {"op": "task", "component": "t", "name": "t", "key": "t/t", "stamp": "", "command": "sleep 30", "within": 30}
    program = payload("apply", {"steps": [{**task, "command": "true"}, task]})
    for path in (host.LOCK, manifest.STATE, packages.POLICY):
        program = program.replace(path.encode(), bytes(tmp_path / Path(path).name))
    agent = subprocess.Popen(["sh", "-c", f"exec {COMMAND}"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert agent.stdin and agent.stdout
    agent.stdin.write(program)
    agent.stdin.flush()
    assert json.loads(agent.stdout.readline())["ok"]
    agent.stdout.close()
    agent.wait(60)
    host.exclusive(str(tmp_path / Path(host.LOCK).name), 0).close()


def sent(verb: str, **request: Any) -> Any:
    return run(payload(verb, request))


def run(program: bytes) -> Any:
    done = subprocess.run(["sh", "-c", COMMAND], input=program, capture_output=True, timeout=60)
    assert done.returncode == 0, done.stderr.decode()
    return json.loads(done.stdout)


def test_a_fault_that_ends_the_connection_is_made_after_the_answer(tmp_path: Path) -> None:
    for tool in ("systemd-run", "systemctl"):
        (tmp_path / tool).write_text("#!/bin/sh\n")
        (tmp_path / tool).chmod(0o755)
    broken = tmp_path / "broken"
    request = {"do": "inject", "id": "cut", "needs": "true", "undo": "true", "within": 5, "delay": 0.4}
    program = payload("fault", {**request, "inject": f"cut -d ' ' -f 1 /proc/uptime >{broken}"})
    program = program.replace(undoing.FOLDER.encode(), bytes(tmp_path / "faults"))
    path = {"PATH": f"{tmp_path}:/usr/bin:/bin"}
    done = subprocess.run(["sh", "-c", COMMAND], input=program, capture_output=True, timeout=60, env=path)
    answer = json.loads(done.stdout.splitlines()[-1])
    assert answer["made"], done.stderr
    assert answer["at"] > answer["now"]
    deadline = monotonic() + 60
    while not (tmp_path / "faults" / "cut.json").exists():
        assert monotonic() < deadline
        sleep(0.02)
    assert float(broken.read_text()) > answer["now"]
    assert json.loads((tmp_path / "faults" / "cut.json").read_text())["at"] >= answer["at"]
