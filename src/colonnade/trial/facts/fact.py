"""What was seen to happen, and what to do about it."""

from __future__ import annotations

import json
from dataclasses import dataclass

WORKER = "worker"
"""The source of what either worker does, and of all answers to requests."""
GRACE = 1.0
"""Seconds in which a program may make up for a failed call: it creates the folder, or tries the next address."""


@dataclass(frozen=True, slots=True)
class Fact:
    kind: str
    """One of those in docs/try.md."""
    subject: str
    """The path, address or name that it is about. Facts of an app with the same kind and subject are one fact."""
    text: str
    fix: str = ""
    """Empty for a note: real servers need no change."""
    detail: str = ""


def spec_line(key: str, value: object) -> str:
    """Returns a line for the spec. TOML writes strings, numbers and lists as JSON does."""
    return f"{key} = {json.dumps(value, ensure_ascii=False)}"
