"""Shell commands by which an operator or a deploy key leaves a file of metrics on a server."""

from __future__ import annotations

from colonnade.onhost.lib.metrics import FOLDER, path_of


def write_command(name: str) -> str:
    """Returns a command that keeps its input under that name. node-exporter never reads half of it."""
    part = f"{FOLDER}/.{name}"
    return f"mkdir -p {FOLDER} && cat >{part} && mv {part} {path_of(name)}"


def prepend_command(name: str, most: int) -> str:
    """Returns a command that puts its input, samples of one name, before the newest `most` that the file has."""
    older = f"grep -sv '^#' {path_of(name)} | head -n {most}"
    return f"{{ cat; {older}; }} | {{ {write_command(name)}; }}"
