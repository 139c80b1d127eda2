"""Each error that docs/troubleshooting.md quotes is a message of the source. `…` stands for a value in it."""

import ast
import re
from functools import cache

import pytest

from tests.docs.pages import ROOT
from tests.docs.test_commands import messages

PAGE = (ROOT / "docs/troubleshooting.md").read_text()
ERRORS = re.findall(r"^### Error: `(.+)`$", PAGE, re.MULTILINE)


@cache
def sources():
    """The Python source, and the servers' Lua, whose errors apps get."""
    return {file: file.read_text() for pattern in ("*.py", "*.lua.j2") for file in (ROOT / "src").rglob(pattern)}


@cache
def messages_in(file):
    text = sources()[file]
    return list(messages(ast.parse(text))) if file.suffix == ".py" else text.splitlines()


def is_in_source(error):
    parts = error.split("…")
    files = [file for file, text in sources().items() if all(part.strip() in text for part in parts)]
    return any(re.search(".+".join(map(re.escape, parts)), line) for file in files for line in messages_in(file))


def test_each_error_is_in_the_source():
    assert len(ERRORS) == PAGE.count("### Error") > 5
    assert [error for error in ERRORS if not is_in_source(error)] == []


@pytest.mark.parametrize("error", ["locked out by …", "login as … was denied", "… keeps exiting …"])
def test_an_error_that_was_reworded_is_found(error):
    assert not is_in_source(error)
