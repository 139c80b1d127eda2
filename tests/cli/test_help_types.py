"""Help shows choices, and no types of Python."""

import re

from typer._click import Context

from tests.promises.surface import commands


def test_no_help_names_a_type():
    texts = [command.get_help(Context(command, info_name=name)) for name, command in commands().items()]
    shown = {word for text in texts for word in re.findall(r" <[^>]*>", text)}
    assert " <on|off>" in shown
    assert [word for word in shown if "|" not in word] == []
