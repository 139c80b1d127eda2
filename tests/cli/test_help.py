"""The lists of commands in --help."""

import re

import pytest
from typer.testing import CliRunner

from colonnade.cli.common.verbs import GROUPS, VERBS
from colonnade.cli.main import build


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
