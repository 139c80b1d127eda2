"""Writes what `renew` knows of each certificate into a file for node-exporter, whose folder belongs to root."""

from __future__ import annotations

import json
import os
import sys
from typing import Any

PREFIX, HELP = "colonnade_public_certificate_", "Of a certificate that visitors see."


def main() -> None:
    state, path = sys.argv[1:]
    with open(state) as file:
        text = as_text(json.load(file))
    with open(f"{path}.new", "w") as file:
        file.write(text)
    os.replace(f"{path}.new", path)


def as_text(state: dict[str, dict[str, Any]]) -> str:
    """In Prometheus' text format; times are 0 where only the site's own CA has signed."""
    lines = []
    for kind in ("start", "end", "renewal"):
        metric = f"{PREFIX}{kind}_timestamp_seconds"
        lines += [f"# HELP {metric} {HELP}", f"# TYPE {metric} gauge"]
        lines += [f'{metric}{{name="{name}"}} {known.get(kind, 0):.0f}' for name, known in state.items()]
    lines += [f"# HELP {PREFIX}info {HELP}", f"# TYPE {PREFIX}info gauge"]
    for name, known in state.items():
        issuer, error = (label(known.get(key, "")) for key in ("issuer", "error"))
        lines.append(f'{PREFIX}info{{name="{name}",issuer={issuer},error={error}}} 1')
    return "\n".join(lines) + "\n"


def label(text: str) -> str:
    """In quotes. Whitespace other than a space has no place in the format."""
    return json.dumps(" ".join(text.split()), ensure_ascii=False)
