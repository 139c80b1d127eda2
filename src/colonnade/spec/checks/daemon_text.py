"""Text that fits its key, and that a daemon would refuse."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from colonnade.spec.checks.problems import Problem
from colonnade.spec.toml.positions import Keys

RULES: dict[Keys, tuple[str, str, str]] = {
    ("alerts", "smtp", "host"): (
        r"(\[[^][]+\]|[^][:]+):\d+",
        "a host and a port",
        'write it as "mail.example.com:587", or "[2001:db8::25]:587"',
    ),
    ("monitor", "runbooks"): (r"(?!.*\{\{).*", "a URL without {{, which begins a template", "write { as %7B"),
}
"""By key: the pattern, what is expected, and what to try."""


def problems(data: Mapping[str, Any]) -> Iterator[Problem]:
    """Yields a problem for each text that a daemon would refuse. `data` is a spec that fits the model."""
    for keys, (pattern, expected, hint) in RULES.items():
        value: Any = data
        for key in keys:
            value = value.get(key, {})
        if isinstance(value, str) and not re.fullmatch(pattern, value):
            yield Problem(keys, f'expected {expected}, got "{value}"', hint)
