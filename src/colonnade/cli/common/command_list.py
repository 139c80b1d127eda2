"""The list of commands in --help: grouped by topic, each with the whole first sentence of its help."""

from __future__ import annotations

import ast
import re
from pathlib import Path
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


def read_help(module: str, name: str) -> str:
    """Of a function or a sub-app under colonnade.cli, from its source: to import all commands takes a second."""
    source = (Path(__file__).parent.parent / f"{module}.py").read_text()
    for node in ast.parse(source).body:
        match node:
            case ast.FunctionDef() if node.name == name:
                return ast.get_docstring(node) or ""
            case ast.Assign([ast.Name(target)], ast.Call(keywords=keywords)) if target == name:
                return next(str(ast.literal_eval(keyword.value)) for keyword in keywords if keyword.arg == "help")
    raise LookupError(f"colonnade.cli.{module} has no {name}")
