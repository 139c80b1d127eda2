"""The list of commands in --help: grouped by topic, each with the whole first sentence of its help."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from typer.core import TyperGroup

from colonnade.cli.common.verbs import TOPICS

if TYPE_CHECKING:
    from typer._click import Context, HelpFormatter


class CommandList(TyperGroup):
    """Typer's own list has one heading, and cuts summaries at the end of the line."""

    def format_commands(self, ctx: Context, formatter: HelpFormatter) -> None:
        topics = {"Commands": self.commands} if ctx.parent else TOPICS
        width = max(map(len, self.commands))
        for topic, names in topics.items():
            rows = [(name.ljust(width), self._summary(name)) for name in names if name in self.commands]
            if rows:
                with formatter.section(topic):
                    formatter.write_dl(rows)

    def _summary(self, name: str) -> str:
        return re.split(r"(?<=\.)\s", self.commands[name].help or "", maxsplit=1)[0]
