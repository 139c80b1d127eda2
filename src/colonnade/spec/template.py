"""The spec that `colonnade init` writes."""

from __future__ import annotations

import re
from pathlib import Path


def starter() -> str:
    """Returns the text of the annotated spec that a new site begins with."""
    return Path(__file__).with_name("starter.toml").read_text(encoding="utf-8")


def with_servers(text: str, servers: str) -> str:
    """Replaces the table `[servers]` in the starter, or in a text made from it."""
    return re.sub(r"^\[servers\].*?(?=^# \[ssh\])", lambda _: f"{servers}\n", text, flags=re.MULTILINE | re.DOTALL)


def with_dockerfile(text: str) -> str:
    """Return the starter for an app in another language than Python."""
    line = 'dockerfile = "Dockerfile"             # builds a program that serves on $PORT'
    return re.sub(r"^asgi = .*", lambda _: line, text, flags=re.MULTILINE)
