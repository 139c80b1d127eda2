"""The table of commands is complete, and says what the code does."""

import re
from pathlib import Path

import colonnade
from colonnade.operations.commands import COMMANDS, CONNECTING_OPTIONS, May, find_command
from tests.promises.surface import commands

TAKES_LOCK = (
    r"\b(?:site_lock|lock_site|open_operation|open_apps)\((?:[^()\n]|\(\))*?, f?\"([a-z -]+)|^VERB = \"([a-z-]+)\""
)


def leaves():
    return {name.partition(" ")[2]: own for name, own in commands().items() if not hasattr(own, "commands")}


def test_each_command_has_a_row_and_each_row_a_command():
    assert sorted(COMMANDS) == sorted(leaves()), "see operations/commands.py"


def test_the_options_that_connect_exist():
    for name, options in CONNECTING_OPTIONS.items():
        assert set(options) <= {option for own in leaves()[name].params for option in own.opts}


def test_the_commands_that_take_the_lock_are_those_of_the_table():
    sources = (path.read_text() for path in Path(colonnade.__file__).parent.rglob("*.py"))
    verbs = {"".join(groups) for source in sources for groups in re.findall(TAKES_LOCK, source, re.MULTILINE)}
    holders = {find_command(verb.replace("drill ", "drill run").split())[0] for verb in verbs}
    assert holders == {name for name, may in COMMANDS.items() if May.LOCK in may}


def test_a_row_has_what_its_exceptions_depend_on():
    needs = {May.DURING_RESTORE: May.LOCK, May.CHANGE_ROLE: May.ON_STANDBY, May.HIDE_ARGUMENTS: May.RECORD}
    assert not [name for name, may in COMMANDS.items() for own in needs if own in may and needs[own] not in may]
