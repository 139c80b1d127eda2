"""Questions of `init` that a spec still has: a wrong answer could lose data or publish private files."""

from __future__ import annotations

import re
from pathlib import Path

from colonnade.errors import UserError
from colonnade.spec.toml.document import read_text

MARK = "UNANSWERED:"
"""After `# `. It is a comment, so that the spec loads and its secrets can be set meanwhile."""


def refuse_unanswered(path: Path) -> None:
    """Raises UserError for the first question, with the others in its detail."""
    lines = enumerate(read_text(path).split("\n"), 1)
    matches = ((number, re.match(rf"# {MARK} (.*)", line.strip())) for number, line in lines)
    questions = [(f"{path.name}:{number}:1", f"unanswered: {match[1]}") for number, match in matches if match]
    if questions:
        others = "\n".join(f"{where}: {question}" for where, question in questions[1:])
        raise UserError(*questions[0], "change the spec as your answer needs, then delete this line", detail=others)
