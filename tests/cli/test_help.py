"""The lists of commands in --help."""

import re
import subprocess
import sys

import pytest
from typer.testing import CliRunner

from colonnade.cli.main import build
from colonnade.model.verbs import GROUPS, VERBS


def help_of(verbs: dict[str, str], *words: str) -> str:
    result = CliRunner().invoke(build(verbs), [*words, "--help"])
    assert result.exit_code == 0
    return result.output


def test_commands_are_grouped_and_each_summary_is_one_whole_line() -> None:
    text = help_of(VERBS)
    assert re.search(r"^Run apps:\n  deploy .+\n  rollback ", text, re.MULTILINE)
    assert re.findall(r"^  ([a-z][a-z-]+)  +[A-Z].*\w\.$", text, re.MULTILINE) == list(VERBS)


@pytest.mark.parametrize("group", GROUPS)
def test_no_summary_of_a_subcommand_is_cut(group: str) -> None:
    _, commands = help_of({group: VERBS[group]}, group).split("\nCommands:\n")
    assert "..." not in commands


@pytest.mark.parametrize("word", ["--help", "--version", "deplyo"])
def test_the_list_of_commands_imports_none_of_them(word: str) -> None:
    program = "import sys; sys.modules.update(asyncio=None, asyncssh=None); from colonnade.cli.main import main; main()"
    done = subprocess.run([sys.executable, "-c", program, word], capture_output=True, text=True, check=False)
    assert done.returncode == (64 if word == "deplyo" else 0), done.stderr


def test_it_is_the_same_list_as_with_them() -> None:
    assert CliRunner().invoke(build(VERBS, list_only=True), ["--help"]).output == help_of(VERBS)
