"""What somebody answers who is asked."""

from __future__ import annotations

import ast
import os
import pty
import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
import typer

import colonnade
from colonnade.cli.main import build
from colonnade.model.verbs import VERBS
from tests.cli.interrupt import interrupt

ASK = """
import asyncio, os
from colonnade.cli.common.confirmation import confirm
from colonnade.errors import UserError
from colonnade.operations.operator import Operator

async def keep_alive():
    await asyncio.sleep(0.01)
    # Before the answer only if the question leaves the event loop running.
    print("alive", flush=True)

async def work():
    connection = asyncio.create_task(keep_alive())
    await Operator(confirm=confirm).ask("Go on?")
    print("done")

try:
    asyncio.run(work())
except UserError as error:
    print(error)
except KeyboardInterrupt:
    # As the command line ends.
    os._exit(130)
"""
ASKS = r"operator\.(ask|confirm)\("
SOURCE = Path(colonnade.__file__).parent
# Their callers look at `yes`.
CALLED_WITHOUT_YES = ["operations/deploy/record/step_back.py:announce", "operations/remove_operator.py:_confirm"]


@contextmanager
def asked() -> Iterator[tuple[int, subprocess.Popen[str]]]:
    """A question on a terminal of its own, from within a command that is connected to servers."""
    ours, theirs = pty.openpty()
    with subprocess.Popen(
        [sys.executable, "-c", ASK], stdin=theirs, stdout=subprocess.PIPE, stderr=theirs, text=True
    ) as process:
        os.close(theirs)
        while b"Go on?" not in os.read(ours, 1024):
            pass
        try:
            assert process.stdout
            while "alive" not in process.stdout.readline():
                assert process.poll() is None
            yield ours, process
        finally:
            process.kill()
    os.close(ours)


@pytest.mark.parametrize(("answer", "said"), [("y", "done"), ("n", "not confirmed, so this was not done")])
def test_an_answer(answer: str, said: str) -> None:
    with asked() as (terminal, process):
        os.write(terminal, f"{answer}\n".encode())
        assert process.communicate(timeout=60)[0].strip() == said


def test_ctrl_c_ends_the_question_at_once() -> None:
    with asked() as (_, process):
        interrupt(process)
        assert process.wait(60) == 130


def functions(*folders: str) -> Iterator[tuple[str, str]]:
    """Yields the name and the code of each function."""
    for path in (path for folder in folders for path in sorted((SOURCE / folder).rglob("*.py"))):
        if re.search(r"confirm\(|choose\(|operator\.ask\(", source := path.read_text()):
            for node in ast.walk(ast.parse(source)):
                if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
                    yield f"{path.relative_to(SOURCE)}:{node.name}", ast.unparse(node)


def test_every_question_goes_through_the_operator_who_counts_it_and_keeps_the_event_loop_running() -> None:
    folders = ("operations", "trial", "drill", "apply", "cli")
    direct = [name for name, code in functions(*folders) if re.search(r"(operator|typer)\.(confirm|choose)\(", code)]
    # `init` is an interview, and changes no server.
    assert direct == [
        "cli/common/confirmation.py:confirm",
        "cli/common/confirmation.py:choose",
        "cli/init.py:_ask_dangerous",
    ]


def test_yes_answers_each_question_of_an_operation() -> None:
    asking = [function for function in functions("operations", "trial") if re.search(ASKS, function[1])]
    assert len(asking) > 10
    assert [
        name for name, code in asking if not re.search(r"\b(if|not) (self\.(request\.)?)?yes\b", code)
    ] == CALLED_WITHOUT_YES


def test_every_command_takes_yes_unless_it_runs_another_program() -> None:
    root = typer.main.get_command(build(VERBS))
    commands = {
        f"{verb} {name}".strip(): command
        for verb, group in root.commands.items()
        for name, command in getattr(group, "commands", {"": group}).items()
    }
    without = [name for name, command in commands.items() if not any("--yes" in own.opts for own in command.params)]
    assert without == ["exec", "psql"]
    assert commands["rollback"].make_context("rollback", ["--yes"]).params["release"] is None
