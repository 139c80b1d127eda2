"""What somebody answers who is asked."""

from __future__ import annotations

import os
import pty
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from tests.cli.interrupt import interrupt

ASK = """
import asyncio
from colonnade.cli.common.confirmation import confirm
from colonnade.errors import UserError

async def work():
    confirm("Go on?")
    print("done")

try:
    asyncio.run(work())
except UserError as error:
    print(error)
"""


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
        yield ours, process
    os.close(ours)


@pytest.mark.parametrize(("answer", "said"), [("y", "done"), ("n", "not confirmed, so this was not done")])
def test_an_answer(answer: str, said: str) -> None:
    with asked() as (terminal, process):
        os.write(terminal, f"{answer}\n".encode())
        assert process.communicate(timeout=60)[0].strip() == said


def test_ctrl_c_ends_the_question_at_once() -> None:
    with asked() as (_, process):
        interrupt(process)
        assert process.wait(60) != 0
